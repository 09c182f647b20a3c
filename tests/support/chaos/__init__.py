"""Random faults on two whole daemons for minutes on end, counted from outside; ``make chaos`` runs it."""
