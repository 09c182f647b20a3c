"""The command line ``arc-monitor``: options, exit codes and printing.

A command imports what it needs when it runs, so that ``--help`` is quick. Its logic belongs in a lower package.
"""
