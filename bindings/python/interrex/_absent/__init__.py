"""What test elections run on where the extension module does not load."""
