"""`poll`: supervised work that is called again after each pass."""
