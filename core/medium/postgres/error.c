/* Turns the errors of PostgreSQL into typed errors that say what to do. Decides, in one table,
 * which of them mean that surely nothing was applied; it must never say so of one that it does not
 * know, nor show more of a message than a short printable piece. */
#include "medium/postgres/error.h"

#include "base/error.h"

#include <string.h>

/* By SQLSTATE, or its class; the first that fits. `harmless`: an ERROR ends the one transaction
 * that an autocommit statement is, so nothing of it stays. Not so what may come when the commit was
 * already written down (a connection lost, a server that stops), and what says of itself that it
 * does not know. */
/* clang-format off */
static const struct {
    const char *state;
    int code;
    bool harmless;
    const char *story;
} refusals[] = {
    {"08P01", IRX_EPROTOCOL, false, "protocol violation, or a pooler timed out"},
    {"08", IRX_EUNREACHABLE, false, "the connection failed"},
    {"0A000", IRX_EUNSUPPORTED, true, "the server does not support the statement: check its version, and whether the table was altered"},
    {"22021", IRX_ECONFIG, true, "the database encoding cannot represent a name: use a UTF8 database"},
    {"22P05", IRX_ECONFIG, true, "the database encoding cannot represent a name: use a UTF8 database"},
    {"22", IRX_EFOREIGN, true, "the table contains foreign data: use another namespace"},
    {"23", IRX_EFOREIGN, true, "a table constraint was violated: create the table as the schema function prints it"},
    {"25006", IRX_EUNAVAILABLE, true, "the server is a standby or read-only: use the primary's address"},
    {"25", IRX_EUNAVAILABLE, true, "the transaction is in an invalid state"},
    {"26000", IRX_EUNAVAILABLE, true, "a prepared statement was lost to a pooler or DISCARD ALL; do not use pooler=session with a transaction pooler"},
    {"28P01", IRX_EAUTH, true, "the user name or the password is wrong"},
    {"28000", IRX_EAUTH, true, "pg_hba.conf does not admit this user from this host, or the user does not exist"},
    {"28", IRX_EAUTH, true, "the server rejected the credentials"},
    {"3D000", IRX_ECONFIG, true, "the database does not exist: create it, or name another one in the URL"},
    {"3F000", IRX_EFOREIGN, true, "the schema or its USAGE privilege is missing: let the election create it, or run the SQL that the schema function prints"},
    {"40003", IRX_EPROTOCOL, false, "it is unknown whether the statement was applied"},
    {"40", IRX_EUNAVAILABLE, true, "the statement conflicted with another and was rolled back"},
    {"42501", IRX_EAUTH, true, "permission denied: GRANT USAGE ON SCHEMA, SELECT, INSERT, UPDATE ON the table (for ephemeral elections DELETE, too), EXECUTE ON FUNCTION pg_control_system()"},
    {"42P01", IRX_EFOREIGN, true, "the table is missing, or USAGE on its schema: let the election create it, or run the SQL that the schema function prints"},
    {"42703", IRX_EFOREIGN, true, "a column is missing: let the election create it, or run the SQL that the schema function prints"},
    {"42883", IRX_EUNSUPPORTED, true, "the server lacks a required function: its version is too old"},
    {"42704", IRX_EUNSUPPORTED, true, "the server lacks a required feature: its version is too old"},
    {"42P04", IRX_EUNAVAILABLE, true, "another session created it concurrently"},
    {"42P05", IRX_EUNAVAILABLE, true, "a statement is already prepared: a pooler is sharing connections"},
    {"42P06", IRX_EUNAVAILABLE, true, "another session created it concurrently"},
    {"42P07", IRX_EUNAVAILABLE, true, "another session created it concurrently"},
    {"42710", IRX_EUNAVAILABLE, true, "another session created it concurrently"},
    {"42", IRX_EFOREIGN, true, "the table differs from what the schema function prints, or the server is not PostgreSQL"},
    {"53100", IRX_EFULL, true, "the server's disk is full"},
    {"53200", IRX_EUNAVAILABLE, true, "the server is out of memory or lock slots (max_locks_per_transaction)"},
    {"53300", IRX_EUNAVAILABLE, true, "too many connections (max_connections, or a limit of the user or database)"},
    {"53", IRX_EUNAVAILABLE, true, "a configured limit of the server was reached"},
    {"54", IRX_EFULL, true, "a size limit of the server was exceeded"},
    {"55P03", IRX_EUNAVAILABLE, true, "another transaction holds the row, or the lock that every NOTIFY takes at commit (see pg_locks), or lock_timeout is too short"},
    {"55000", IRX_EUNAVAILABLE, true, "the server is a standby, or not in the required state: use the primary's address"},
    {"55", IRX_EUNAVAILABLE, true, "the server is not in the required state"},
    {"57014", IRX_EUNAVAILABLE, true, "the server cancelled the statement (statement_timeout, or pg_cancel_backend)"},
    {"57P01", IRX_EUNREACHABLE, false, "an administrator ended the connection, or the server is shutting down"},
    {"57P02", IRX_EUNREACHABLE, false, "the server is restarting after a crash of one of its processes"},
    {"57P03", IRX_EUNAVAILABLE, true, "the server is starting up, recovering or shutting down"},
    {"57P04", IRX_EUNREACHABLE, false, "the database was dropped"},
    {"57P05", IRX_EUNREACHABLE, false, "the server ends idle connections: set idle_session_timeout to 0 for this user"},
    {"57", IRX_EUNAVAILABLE, false, "an operator intervened"},
    {"58", IRX_EUNAVAILABLE, false, "the server's operating system or disk failed: see its log"},
    {"P0", IRX_EFOREIGN, true, "a third-party trigger or function rejected the statement"},
    {"XX", IRX_EPROTOCOL, false, "the server reported an internal error: see its log"},
};
/* clang-format on */

void irx__pg_said(char said[IRX_PG_SAID_MAX], const char *message)
{
    size_t used = 0;
    bool line_begins = true;
    bool hint = false;

    for (const char *at = message; *at != '\0' && used + 1 < IRX_PG_SAID_MAX; at++) {
        hint = line_begins ? *at == '\t' : hint;
        line_begins = *at == '\n';
        if (line_begins) {
            if (at[1] != '\0' && at[1] != '\t' && used > 0) {
                said[used++] = ' ';
            }
        } else if (!hint) {
            said[used++] = '?';
            if (*at >= ' ' && *at <= '~') {
                said[used - 1] = *at;
            }
        }
    }
    said[used] = '\0';
}

int irx__pg_explain(const char *sqlstate, const char *message, const char *shown_url,
                    bool *harmless, irx_error *error)
{
    char said[IRX_PG_SAID_MAX];

    irx__pg_said(said, message);
    for (size_t i = 0; i < sizeof refusals / sizeof refusals[0]; i++) {
        if (strncmp(sqlstate, refusals[i].state, strlen(refusals[i].state)) == 0) {
            *harmless = refusals[i].harmless;
            irx__error_set(error, refusals[i].code, "%.120s: %s (PostgreSQL %.5s: %s)", shown_url,
                           refusals[i].story, sqlstate, said);
            error->option = refusals[i].code == IRX_EFOREIGN ? "create_table" : NULL;
            return error->code;
        }
    }
    *harmless = false;
    return irx__error_set(error, IRX_EPROTOCOL, "%.120s returned an unexpected error: %.5s %s",
                          shown_url, sqlstate, said);
}

/* ---- attempts -------------------------------------------------------------------------------- */

static bool is_state(const char *text)
{
    bool digit = false;
    for (int i = 0; i < 5; i++) {
        bool is_digit = text[i] >= '0' && text[i] <= '9';
        if (!is_digit && (text[i] < 'A' || text[i] > 'Z')) {
            return false;
        }
        digit = digit || is_digit;
    }
    return digit && text[5] == ':' && text[6] == ' ';
}

/* libpq keeps the SQLSTATE of an attempt to itself, yet a verbose message has it, in any language:
 * "FATAL:  28P01: password ...". Where several hosts were tried, the last one's. */
static const char *find_state(const char *message)
{
    const char *found = NULL;
    for (const char *at = strstr(message, ": "); at; at = strstr(at + 1, ": ")) {
        const char *word = at + 1 + strspn(at + 1, " ");
        if (is_state(word)) {
            found = word;
        }
    }
    return found;
}

/* Before it lets anybody in, a server has nothing else to judge that could be unknown, of a wrong
 * value or not to be read. */
static bool is_about_a_setting(const char *sqlstate)
{
    return strcmp(sqlstate, "42704") == 0 || strcmp(sqlstate, "22023") == 0 ||
           strcmp(sqlstate, "42601") == 0;
}

static bool is_about_trust(const char *message)
{
    return strstr(message, "certificate verify failed") ||
           strstr(message, "root certificate file") || strstr(message, "does not match host name");
}

int irx__pg_explain_attempt(const char *message, bool needs_password, const char *shown_url,
                            irx_error *error)
{
    const char *state = find_state(message);
    char said[IRX_PG_SAID_MAX];
    bool harmless;

    if (state) {
        char line[IRX_PG_SAID_MAX];
        char sqlstate[6] = {state[0], state[1], state[2], state[3], state[4], '\0'};
        size_t length = strcspn(state + 7, "\n");
        length = length < sizeof line - 1 ? length : sizeof line - 1;
        memcpy(line, state + 7, length);
        line[length] = '\0';
        if (is_about_a_setting(sqlstate)) {
            irx__pg_said(said, line);
            return irx__error_set(error, IRX_ECONFIG,
                                  "%.120s: the server rejected a connection setting: see options= "
                                  "in the URL, and PGOPTIONS (PostgreSQL %s: %s)",
                                  shown_url, sqlstate, said);
        }
        return irx__pg_explain(sqlstate, line, shown_url, &harmless, error);
    }
    irx__pg_said(said, message);
    if (needs_password) {
        return irx__error_set(error, IRX_EAUTH,
                              "%.120s: a password is required: write "
                              "postgres://user:password@host, or use a passfile (libpq: %s)",
                              shown_url, said);
    }
    if (strncmp(message, "invalid ", 8) == 0) {
        return irx__error_set(error, IRX_ECONFIG, "url %.120s: %s", shown_url, said);
    }
    if (is_about_trust(message)) {
        irx__error_set(error, IRX_EUNREACHABLE,
                       "%.100s: cannot verify the server: add sslrootcert=FILE with its CA and use "
                       "a host name that its certificate lists, or write sslmode=require to "
                       "encrypt without verifying (libpq: %s)",
                       shown_url, said);
        error->option = "url";
        return error->code;
    }
    if (strstr(message, "session is ") || strstr(message, "server is ")) {
        return irx__error_set(error, IRX_EUNAVAILABLE,
                              "%.120s: no server matches target_session_attrs (libpq: %s)",
                              shown_url, said);
    }
    return irx__error_set(error, IRX_EUNREACHABLE, "%.120s: %s", shown_url, said);
}
