"""Records over time: unfinished jobs, incidents, samples, history and the checklist.

What is counted or followed across cycles belongs here. Alerts, the headline and the reports all read it.
"""
