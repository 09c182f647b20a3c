"""Random hours in which the effects of workflows are judged."""
