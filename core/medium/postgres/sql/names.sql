-- Every election of the namespace, and how many milliseconds ago somebody began to lead it or renewed: for those who
-- look after the store.
SELECT name, COALESCE(extract(epoch FROM clock_timestamp() - GREATEST(renewed_at, created_at)) * 1000, 0)::bigint
FROM {ledger} WHERE name <> ''
