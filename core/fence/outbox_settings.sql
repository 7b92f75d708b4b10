-- A request is one simple query, and so one transaction that never waits for its client. No setting outlasts it.
SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
SET LOCAL statement_timeout = '9s';
SET LOCAL lock_timeout = '8s';
-- A policy that would hide rows becomes an error.
SET LOCAL row_security = off;
-- The statistics of an outbox are usually stale, and no plan may scan the delivered rows.
SET LOCAL enable_seqscan = off;
SET LOCAL enable_bitmapscan = off;
SET LOCAL jit = off;
-- A simple query has no parameters, so they come as JSON in hexadecimal.
SELECT set_config('interrex.request', convert_from(decode('{request}', 'hex'), 'UTF8'), true) IS NULL;
