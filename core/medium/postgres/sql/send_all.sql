-- An application's message to all members of an election. Any role may listen on the election's channel, whose name it can
-- compute. So each member gets its own copy on the channel of its process, whose name only this table has.
-- $1 name, $2 payload, whose bytes 6 to 21 take the receiver's session, $3 1 to leave the leader out. Answers t.
WITH receiver AS MATERIALIZED (
    SELECT member.key AS session, split_part(member.value, ' ', 2) AS process,
--#include commit.sql
    FROM {ledger} AS l, jsonb_each_text(l.members) AS member
    WHERE l.name = $1::text AND ($3::integer = 0 OR member.key <> l.session)
)
SELECT count(pg_notify('interrex:' || process, translate(
    encode(overlay(decode($2::text, 'base64') PLACING decode(session, 'hex') FROM 6), 'base64'), chr(10), ''))) >= 0
FROM receiver WHERE process ~ '^[0-9a-f]{32}$' AND session ~ '^[0-9a-f]{32}$'
