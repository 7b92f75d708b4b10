"""Groups of partitions."""
