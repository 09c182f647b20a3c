"""Make pools of the scale sets that are found in clusters, for ``config init`` and for the running daemon. Pure.

What is discovered is only monitored. Reading the clusters and storing the result belong in ``daemon``.
"""
