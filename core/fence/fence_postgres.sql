-- Refuses, in PostgreSQL, the writes of a leader that was deposed meanwhile. This can be run again, also concurrently, and it
-- keeps the stored tokens.
DO $interrex$
DECLARE
    path text := current_setting('search_path');
    own name := current_schema();
    home name := own;
    api_roles text;
    inherits boolean;
BEGIN
--#include create_lock.sql

    -- A new fence goes in the first schema of the search path. "$user" is the last resort, because other roles do not search it.
    IF to_regclass(quote_ident(own) || '.interrex_fences') IS NULL THEN
        PERFORM set_config('search_path', replace(path, '$user', '$none'), true);
        home := CASE WHEN has_schema_privilege(current_schema(), 'CREATE') THEN current_schema() ELSE own END;
    END IF;
    -- The functions store this path, so they use the same table for every role.
    PERFORM set_config('search_path', coalesce(quote_ident(home), ''), true);

    -- A function of 0.9 has stored "$user". For the role of this schema's name, a new table takes the place of its own.
    inherits := to_regclass('interrex_fences') IS NULL AND to_regrole(quote_ident(home)) IS NOT NULL AND EXISTS (
        SELECT FROM pg_proc p JOIN pg_class c ON c.relnamespace = p.pronamespace AND c.relname = 'interrex_fences'
        WHERE p.proname = 'interrex_fence' AND p.pronamespace = to_regnamespace('public') AND strpos(p.proconfig::text, '$user') > 0
            AND has_schema_privilege(c.relnamespace, 'USAGE') AND has_table_privilege(c.oid, 'SELECT'));

--#include create_fence.sql

    IF inherits THEN
        INSERT INTO interrex_fences SELECT * FROM public.interrex_fences;
    END IF;

--#include create_run.sql

    -- Each schema that has BullMQ's queues gets the tables of feeds.
    FOR home IN SELECT n.nspname FROM pg_proc p JOIN pg_namespace n ON n.oid = p.pronamespace
        WHERE p.proname = 'add_jobs_bulk' AND has_schema_privilege(n.oid, 'CREATE')
    LOOP
        PERFORM set_config('search_path', quote_ident(home), true);
--#include create_feeds.sql
    END LOOP;

    PERFORM set_config('search_path', path, true);
END
$interrex$;
