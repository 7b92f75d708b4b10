-- Where a queue on PostgreSQL finds its fence: on its own search path, which BullMQ sets to one schema, or in public.
-- The oldest counts, so that a second installation does not give newer members other registers.
SELECT n.nspname = 'public' AS is_public
FROM pg_catalog.pg_proc p JOIN pg_catalog.pg_namespace n ON n.oid = p.pronamespace
WHERE p.proname = 'interrex_fence' AND (n.nspname = 'public' OR n.nspname = ANY (pg_catalog.current_schemas(false)))
ORDER BY p.oid LIMIT 1
