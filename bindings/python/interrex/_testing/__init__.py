"""The parts of `interrex.testing`."""
