"""The parts of `interrex.apscheduler`."""
