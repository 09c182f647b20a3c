"""The status document: the public view of a cycle, which the API returns and the commands read.

Its fields are a promise to users. It uses plain strings, so that older clients can read new values.
"""
