"""Elections on a real API server: `make test-kubernetes`."""
