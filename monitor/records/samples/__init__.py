"""Samples of each pool's jobs over time, and the share that started within the objective."""
