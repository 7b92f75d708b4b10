/* The error about a row that is not ours. It must never put more of a foreign text into it than a
 * short printable piece. */
#include "medium/postgres/value.h"

#include "base/error.h"

int irx__pg_foreign(irx_error *error, const char *ledger, const char *name, const char *column,
                    irx__span found)
{
    char shown[IRX__SHOWN_MAX];
    irx__show(found, shown);
    return irx__error_set(error, IRX_EFOREIGN,
                          "in table %.132s the row of \"%.60s\" is not an Interrex record: its "
                          "column \"%.40s\" is %s%s%s; use another namespace, or delete the row",
                          ledger, name, column, found.text ? "\"" : "", found.text ? shown : "NULL",
                          found.text ? "\"" : "");
}
