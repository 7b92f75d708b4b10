-- Creates what a queue does not find, in BullMQ's schema. It replaces nothing, because another role may own it.
-- This is one simple query, and so one transaction that never waits for its client. No setting outlasts it.
SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
SET LOCAL lock_timeout = '8s';
DO $interrex$
DECLARE
    api_roles text;
    present text[];
BEGIN
--#include create_lock.sql
    present := ARRAY(SELECT routine FROM (
--#include queue_locate.sql
    ) routines);
    PERFORM set_config('search_path', quote_ident(convert_from(decode('{home}', 'hex'), 'UTF8')), true);
    IF 'interrex_fence' <> ALL (present) THEN
--#include create_fence.sql
    END IF;
    IF 'interrex_run' <> ALL (present) THEN
--#include create_run.sql
    END IF;
    IF {feeds} THEN
--#include create_feeds.sql
    END IF;
END
$interrex$
