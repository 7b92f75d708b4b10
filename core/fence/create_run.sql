    -- interrex_run runs a query with the caller's rights, and commits before it answers. So no lock waits for a client that
    -- does not read, and nothing stays in a pooler's session. The query's only parameter is the array of arguments, which
    -- keeps them out of errors and the server's log.
    DECLARE
        is_new boolean := to_regproc('interrex_run') IS NULL;
    BEGIN
        CREATE OR REPLACE PROCEDURE interrex_run(query text, args text[], INOUT answer text) LANGUAGE plpgsql AS $procedure$
        BEGIN
            COMMIT; -- the call has taken a snapshot at the default isolation level
            SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
            EXECUTE query INTO answer USING args;
            COMMIT;
        END
        $procedure$;

        IF is_new AND api_roles IS NOT NULL THEN
            EXECUTE 'REVOKE ALL ON PROCEDURE interrex_run FROM PUBLIC, ' || api_roles;
        END IF;
    END;
