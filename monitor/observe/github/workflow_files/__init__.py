"""Read and evaluate workflow files, for what the API doesn't report about a job, such as its runner group."""
