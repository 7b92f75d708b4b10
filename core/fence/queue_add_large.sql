-- For interrex_run: an add with a large result, as one JSON array. A query sends its rows before it commits, so a leader that
-- froze without reading them would keep the register locked.
SELECT coalesce(json_agg(result), '[]') FROM (
--#include queue_add_jobs.sql
) AS result
