    -- The member table, a line for each row, where the sender has another version of it. With -1 the sender takes
    -- it from an earlier row of this answer.
    COALESCE(a.members_version, 0),
    CASE WHEN q.members_version NOT IN (COALESCE(a.members_version, 0), -1) THEN COALESCE(
        (SELECT string_agg(m.key || ' ' || m.value, E'\n') FROM jsonb_each_text(a.members) AS m), '')
    END,
