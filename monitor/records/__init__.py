"""Records over time: samples of each pool's jobs, incidents and the checklist, and the documents made from them."""
