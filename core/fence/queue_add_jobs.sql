-- As queue_add.sql, for a query that answers with ids. It gives an id also for a job that it drops, so this reads the
-- backend's count of inserts before and after it. A look at the table would add half to the time of an add, for planning.
-- The answer is one list, because each column costs the client time: the first count, the ids, the second, and whether it counts.
SELECT pg_stat_get_xact_tuples_inserted(to_regclass('job'))::text || ARRAY(
{query}
) || ARRAY[pg_stat_get_xact_tuples_inserted(to_regclass('job'))::text, current_setting('track_counts')] AS words
WHERE (SELECT {fence})
