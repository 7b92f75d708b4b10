    -- One installation at a time. The query after the lock also makes this session see what the one before has created.
    PERFORM pg_advisory_xact_lock(hashtext('interrex install'));
    api_roles := (
--#include api_roles.sql
    );
