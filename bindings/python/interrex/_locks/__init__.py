"""Locks by key."""
