"""Calls to the leader, and their handlers."""
