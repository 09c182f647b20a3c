"""How to ask GitHub: credentials, the client, its request budget, paging, and the shapes of responses."""
