-- Raises a queue's register without adding a job.
SELECT {schema}interrex_fence({resource}, {token})
