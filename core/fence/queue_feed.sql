-- For interrex_run: a feed's request and its jobs.
SELECT interrex_feed_1($1[1]::jsonb, $1[2], $interrex${schema}$interrex$)
