"""Instructions and system calls for each message: see README.md."""
