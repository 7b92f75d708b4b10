"""Helpers that know no election."""
