"""The parts of `interrex.celery`."""
