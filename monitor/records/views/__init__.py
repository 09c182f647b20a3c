"""Documents for the page, the API and reports. They are built from the records, and store nothing."""
