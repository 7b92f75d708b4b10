"""The sources that `interrex.sources` exports."""
