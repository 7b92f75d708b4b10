-- As queue_add.sql, for a query that answers with ids. It gives an id also for a job that it drops, so this reads the
-- backend's count of inserts before and after it. A look at the table would add half to the time of an add, for planning.
SELECT pg_stat_get_xact_tuples_inserted(to_regclass('job')) AS before, ARRAY(
{query}
) AS ids, pg_stat_get_xact_tuples_inserted(to_regclass('job')) AS after, current_setting('track_counts') AS tracks
WHERE (SELECT {fence})
