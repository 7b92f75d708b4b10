-- Completes lock_take.sql. Answers with the epoch, the irx__item_status and the holder.
-- Of each lock: $1 name, $2 session.
--#include store.sql
seen AS MATERIALIZED (
    SELECT q.*, l.session, l.process, l.label, l.term, l.beat, l.hold_ns, store.now_us / 1000 AS now_ms,
        l.format = 1 AND l.value_term = 0 AND l.session = '' AND l.members = '{}' AS is_free
    FROM store
    CROSS JOIN unnest($1::text[], $2::text[]) WITH ORDINALITY AS q (name, taker, index)
    LEFT JOIN LATERAL (SELECT * FROM {ledger} WHERE name = q.name LIMIT 1) AS l ON true
),
-- Others may have taken and deleted a lock between the choice of its term and the insertion. Their terms are below the
-- present time. A statement cannot update a row that it has inserted, which is why there are two.
raised AS (
    UPDATE {ledger} SET term = (SELECT now_us / 1000 FROM store)
    WHERE name = ANY (ARRAY(SELECT name FROM seen WHERE session = taker AND term < now_ms))
)
SELECT
    (SELECT present FROM store),
    CASE
        WHEN session = taker THEN 1
        WHEN is_free AND term - now_ms < 20 THEN 2
        WHEN COALESCE(session, '') = '' THEN 4
        WHEN process = '' THEN 3
        WHEN pg_try_advisory_xact_lock_shared(('x' || right(process, 16))::bit(64)::bigint) THEN 4
        ELSE 3
    END,
    session, CASE WHEN session = taker THEN GREATEST(term, now_ms) ELSE term END, beat, hold_ns, label, process
FROM seen
ORDER BY index
