"""One member of an election: its life cycle, its leader work, and how threads and tasks wait."""
