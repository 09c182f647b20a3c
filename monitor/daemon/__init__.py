"""The running process: signals, reload, the schedule of polls, and the cycle that calls the other packages in order.

Wiring belongs here. Diagnosis and switching logic do not.
"""
