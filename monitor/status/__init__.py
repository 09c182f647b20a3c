"""The status document: what the API answers and what the commands read."""
