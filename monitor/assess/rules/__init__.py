"""The fault rules by subject. Each is a function that yields findings, followed by the ``Rule`` that describes it."""
