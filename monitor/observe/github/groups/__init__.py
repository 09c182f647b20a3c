"""Runner groups and variables: the state of each gate, the repositories with access, and the runners."""
