-- Which of our objects can the roles of a public REST API use? $1 is the ledger's oid.
-- A row for each: whether it is the ledger, the object as REVOKE names it, and the roles.
WITH api (roles) AS (
--#include api_roles.sql
),
object (is_ledger, name, space, role) AS (
    SELECT c.oid = $1::oid, format('TABLE %s.%I', c.relnamespace::regnamespace, c.relname), c.relnamespace, role
    FROM pg_class AS c, api, unnest(string_to_array(api.roles, ', ')) AS role
    WHERE (c.oid = $1::oid OR c.relname = 'interrex_fences' OR (c.relname = 'leader_lease' AND c.relkind = 'v'))
        -- Row-level security without a policy lets these roles see no row.
        AND (NOT c.relrowsecurity OR EXISTS (SELECT FROM pg_policy WHERE polrelid = c.oid))
        AND (has_any_column_privilege(role, c.oid, 'SELECT, INSERT, UPDATE')
            OR has_table_privilege(role, c.oid, 'DELETE'))
    UNION ALL
    SELECT false, format('FUNCTION %s.%I(%s)', p.pronamespace::regnamespace, p.proname, oidvectortypes(p.proargtypes)),
        p.pronamespace, role
    FROM pg_proc AS p, api, unnest(string_to_array(api.roles, ', ')) AS role
    WHERE p.proname IN ('interrex_fence', 'interrex_fenced') AND has_function_privilege(role, p.oid, 'EXECUTE')
)
SELECT is_ledger::integer, name, string_agg(role, ', ' ORDER BY role)
FROM object
WHERE has_schema_privilege(role, space, 'USAGE')
GROUP BY is_ledger, name
ORDER BY is_ledger DESC, name
