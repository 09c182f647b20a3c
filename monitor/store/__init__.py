"""Store the desired state, switches, requests and history, and elect the leader.

There are two stores: an SQLite file with a lock file, and ConfigMaps with a Lease in a management cluster.
"""
