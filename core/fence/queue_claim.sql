-- Raises a queue's register without adding a job.
SELECT {fence}
