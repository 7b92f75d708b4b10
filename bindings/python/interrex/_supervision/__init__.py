"""Restarts and aborts the handlers of supervised work."""
