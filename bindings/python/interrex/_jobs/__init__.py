"""Jobs that run once per tick, through the core's job ledger."""
