    -- A new installation is closed to the roles of a public REST API, to which default privileges may have opened it. An
    -- existing one keeps its privileges.
    DECLARE
        is_new boolean := to_regclass('interrex_fences') IS NULL;
    BEGIN
        CREATE TABLE IF NOT EXISTS interrex_fences (
            resource text PRIMARY KEY,
            term bigint NOT NULL,
            incarnation text NOT NULL
        );

        -- True, or an error of SQLSTATE IRX01. Until the transaction ends, no later leader gets past the same fence.
        CREATE OR REPLACE FUNCTION interrex_fence(fenced text, token text) RETURNS boolean
        LANGUAGE plpgsql SET search_path FROM CURRENT AS $function$
        DECLARE
            given text[];
            held record;
        BEGIN
            -- Writes of one leader go side by side: they share the row. They also skip the regular expression, which is slow.
            PERFORM FROM interrex_fences f WHERE f.resource = fenced AND f.term::text || '-' || f.incarnation = token FOR SHARE;
            IF FOUND THEN
                RETURN true;
            END IF;
            given := regexp_match(token, '^([1-9][0-9]{0,15})-([0-9a-f]{32})$');
            IF fenced IS NULL OR given IS NULL THEN
                RAISE EXCEPTION 'interrex: % is no fencing token, "term-incarnation"', coalesce(quote_literal(token), 'NULL')
                    USING ERRCODE = 'invalid_parameter_value';
            END IF;
            -- Former leaders' writes must not ask for the row's lock. Those that waited above share it, and would deadlock.
            INSERT INTO interrex_fences AS f SELECT fenced, given[1]::bigint, given[2]
                WHERE NOT EXISTS (SELECT FROM interrex_fences l WHERE l.resource = fenced AND l.term > given[1]::bigint)
                ON CONFLICT (resource) DO UPDATE SET term = excluded.term, incarnation = excluded.incarnation
                WHERE f.term < excluded.term;
            IF FOUND THEN
                RETURN true;
            END IF;
            SELECT * INTO held FROM interrex_fences f WHERE f.resource = fenced;
            IF held.term = given[1]::bigint AND held.incarnation = given[2] THEN
                RETURN true; -- another write of this leader was the first one
            END IF;
            RAISE EXCEPTION 'FENCED % has seen a write of term %: the leader of term % may write no more', fenced,
                held.term || CASE WHEN held.term = given[1]::bigint THEN ' by another incarnation' ELSE '' END, given[1]
                USING ERRCODE = 'IRX01';
        END
        $function$;

        -- For a trigger on a table, whose argument names the resource: the token is the transaction's interrex.token.
        CREATE OR REPLACE FUNCTION interrex_fenced() RETURNS trigger
        LANGUAGE plpgsql SET search_path FROM CURRENT AS $function$
        BEGIN
            PERFORM interrex_fence(TG_ARGV[0], current_setting('interrex.token', true));
            RETURN NULL;
        END
        $function$;

        IF is_new AND api_roles IS NOT NULL THEN
            EXECUTE 'REVOKE ALL ON TABLE interrex_fences FROM PUBLIC, ' || api_roles;
            EXECUTE 'REVOKE ALL ON FUNCTION interrex_fence(text, text), interrex_fenced() FROM PUBLIC, ' || api_roles;
        END IF;
    END;
