-- The schemas in which a queue finds a fence, and the procedure: BullMQ's, whose name comes in hexadecimal, the others of its
-- search path, and public. An add passes the first fence, and each further one that its role may use. So it meets a member of 0.9,
-- which uses the oldest, although a restore can change which one that is. A further row says that the feeds' table and function exist.
SELECT routine, schema FROM (
    SELECT p.proname::text AS routine, quote_ident(n.nspname) AS schema, usable.is_usable,
        row_number() OVER (PARTITION BY p.proname ORDER BY p.prokind = 'p' AND NOT usable.is_usable,
            n.nspname <> convert_from(decode('{home}', 'hex'), 'UTF8'), n.nspname <> 'public', n.nspname) AS place
    FROM pg_catalog.pg_proc p JOIN pg_catalog.pg_namespace n ON n.oid = p.pronamespace, LATERAL (
        SELECT has_schema_privilege(n.oid, 'USAGE') AND has_function_privilege(p.oid, 'EXECUTE') AND (p.prokind = 'p' OR EXISTS (
            SELECT FROM pg_catalog.pg_class c WHERE c.relnamespace = n.oid AND c.relname = 'interrex_fences'
                AND has_table_privilege(c.oid, 'SELECT') AND has_table_privilege(c.oid, 'INSERT') AND has_table_privilege(c.oid, 'UPDATE')))
    ) usable (is_usable)
    WHERE p.proname IN ('interrex_fence', 'interrex_run') AND (n.nspname = 'public' OR n.nspname = ANY (current_schemas(false)))
    UNION ALL SELECT 'interrex_feeds', '', true, 1 WHERE to_regclass('interrex_feeds') IS NOT NULL AND to_regproc('interrex_feed_1') IS NOT NULL
) located WHERE place = 1 OR is_usable ORDER BY place
