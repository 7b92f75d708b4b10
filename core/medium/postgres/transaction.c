/* A text of several statements takes no parameters, so this file writes values as literals. It must
 * never let one become anything else. */
#include "medium/postgres/transaction.h"

#include <stdlib.h>
#include <string.h>

static void put(irx__pg_text *to, const char *text)
{
    irx__pg_text_put(to, text, strlen(text));
}

static void put_value(irx__pg_text *to, const char *value)
{
    if (value) {
        irx__pg_text_put_literal(to, value);
    } else {
        put(to, "NULL");
    }
}

/* Comments and quoted text are copied whole, because a table's name may contain "$1". Our statements
 * escape a quote only by doubling it. */
static size_t verbatim_length(const char *sql)
{
    if (sql[0] == '-' && sql[1] == '-') {
        return strcspn(sql, "\n");
    }
    const char *end = *sql == '\'' || *sql == '"' ? strchr(sql + 1, *sql) : NULL;
    return 1 + (end ? (size_t)(end - sql) : strcspn(sql + 1, "$'\"-"));
}

static void put_substituted(irx__pg_text *to, const char *sql, int count, const char *const *values)
{
    while (*sql != '\0') {
        char *end = NULL;
        const long number = *sql == '$' ? strtol(sql + 1, &end, 10) : 0;
        if (number >= 1 && number <= count) {
            put_value(to, values[number - 1]);
            sql = end;
        } else {
            const size_t length = verbatim_length(sql);
            irx__pg_text_put(to, sql, length);
            sql += length;
        }
    }
}

void irx__pg_put_statement(irx__pg_text *to, const irx__pg_connection *connection,
                           const irx__pg_statement *statement, int count, const char *const *values)
{
    if (!irx__pg_is_prepared(connection, statement->number)) {
        put_substituted(to, statement->text, count, values);
        put(to, "\n; ");
        return;
    }
    char name[IRX_PG_PREPARED_MAX];
    irx__pg_prepared_name(connection, statement->number, name);
    put(to, "EXECUTE ");
    put(to, name);
    for (int i = 0; i < count; i++) {
        put(to, i == 0 ? " (" : ", ");
        put_value(to, values[i]);
    }
    put(to, "); ");
}
