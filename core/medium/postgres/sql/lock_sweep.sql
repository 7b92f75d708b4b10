-- SWEEP (ledger/lock_batch.h): deletes abandoned locks. Answers with the epoch, and 1 if there may be more.
-- $1 epoch, $2 to $5 as in lock_unused.sql, $6 what their names begin with.
--#include store.sql
unused AS MATERIALIZED (
    SELECT l.name FROM {ledger} AS l, store
    WHERE store.present = $1::text AND starts_with(l.name, $6::text) AND l.term < store.now_us / 1000
        AND COALESCE(l.renewed_at, l.created_at, '-infinity') < now() - interval '1 second' AND
--#include lock_unused.sql
    LIMIT 256
    FOR UPDATE OF l SKIP LOCKED
),
removed AS (
    DELETE FROM {ledger} WHERE name = ANY (ARRAY(SELECT name FROM unused)) RETURNING name
)
SELECT present, (SELECT count(*) FROM removed) / 256 FROM store
