"""Read clusters, GitHub and its status page, and keep the newest observation of each.

API paths and response types belong here. A probe never raises: errors become signals or gaps.
"""
