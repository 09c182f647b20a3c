"""Access to the machine: HTTP, clocks, files, YAML, logging, tracing and the terminal's width.

Code that knows nothing about runners or jobs belongs here.
"""
