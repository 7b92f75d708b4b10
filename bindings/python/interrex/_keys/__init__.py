"""One supervised task for each key of the partitions that a member owns."""
