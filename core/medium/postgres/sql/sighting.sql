-- Answers with the epoch's sighting (engine/expiry.h): its writer's time, and its age. If there is none, it answers
-- with nulls, and stores the sender's if any record is of an earlier epoch. No election has the empty name.
-- $1 epoch, $2 the sender's Unix time in milliseconds, read after it learned that epoch.
--#include store.sql
sighting AS MATERIALIZED (
    SELECT l.label, l.created_at FROM {ledger} AS l, store
    WHERE l.name = '' AND l.epoch = $1::text AND store.present = $1::text
),
written AS (
    INSERT INTO {ledger} AS l (name, epoch, label, created_at)
    SELECT '', store.present, $2::text, clock_timestamp() FROM store
    WHERE store.present = $1::text AND NOT EXISTS (SELECT FROM sighting)
        AND EXISTS (SELECT FROM {ledger} WHERE name > '' AND incarnation IS NOT NULL AND epoch <> $1::text)
    ON CONFLICT (name) DO UPDATE SET epoch = excluded.epoch, label = excluded.label, created_at = excluded.created_at
    WHERE l.epoch <> excluded.epoch
)
SELECT sighting.label, floor(store.now_us / 1000 - extract(epoch FROM sighting.created_at) * 1000)::bigint,
    -- Whatever loses this write also ends its epoch, so the connection waits for no disk or standby.
    set_config('synchronous_commit', 'off', true)
FROM store LEFT JOIN sighting ON true
