"""Answer for one job: why it does not run, which scale sets may take it, and what helps. Pure.

``explain ADDRESS`` and the job field of the status page both use it.
"""
