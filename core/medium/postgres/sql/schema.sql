-- Creates the table, and closes a new one to the roles of a public REST API, to which default privileges may have
-- opened it. An existing table keeps its privileges. Many may run this at once, and again.
SELECT pg_advisory_xact_lock(1769109624, 1);
DO $interrex$
DECLARE
    existing oid := to_regclass({literal});
    marker text := 'public.' || quote_ident({table_literal}) || '()';
    api_roles text := (
--#include api_roles.sql
    );
BEGIN
{placement}
--#include table.sql
    IF api_roles IS NOT NULL AND EXISTS (
        SELECT FROM pg_class
        WHERE oid = to_regclass({literal}) AND oid IS DISTINCT FROM existing AND pg_has_role(relowner, 'USAGE')
    ) THEN
        EXECUTE format('REVOKE ALL ON TABLE %s FROM PUBLIC, %s', {literal}, api_roles);
    END IF;
    -- Migration tools drop the tables of public that they do not know, but no functions. So a function of the table's name
    -- shows that there was a table. Nothing depends on it, and the table can still be dropped on purpose.
    IF EXISTS (
        SELECT FROM pg_class
        WHERE oid = to_regclass({literal}) AND relnamespace = to_regnamespace('public') AND pg_has_role(relowner, 'USAGE')
    ) THEN
        IF to_regprocedure(marker) IS NULL THEN
            EXECUTE 'CREATE FUNCTION ' || marker || ' RETURNS void LANGUAGE sql SET search_path = pg_catalog AS ''''';
            EXECUTE 'REVOKE ALL ON FUNCTION ' || marker || ' FROM ' || concat_ws(', ', 'PUBLIC', api_roles);
        ELSIF existing IS NULL THEN
            EXECUTE 'COMMENT ON TABLE ' || {literal} || ' IS '
                || quote_literal('dropped, and created again at ' || date_trunc('second', now()));
        END IF;
    END IF;
END
$interrex$;
