/* The names of the elections that a backend holds in one namespace. */
#ifndef IRX_CLI_NAMES_H
#define IRX_CLI_NAMES_H

#include "cli/doctor/doctor.h"

typedef struct cli_names {
    uint64_t unused_ms; /* set by the caller: only those without a leader for this long */
    char (*names)[IRX_NAME_MAX + 1]; /* sorted; the caller frees it */
    size_t count;
    bool listed; /* false: the backend cannot list them, or refused to */
    bool out_of_memory;
} cli_names;

/* Asks the backend. False if it cannot be reached, which was reported. */
bool cli_names_read(cli_names *all, const cli_arguments *arguments, const irx_medium_class *class,
                    const irx_url *url);
void cli_names_add(cli_names *all, const char *name);
bool cli_names_have(const cli_names *all, const char *name);
/* Whether one of the words is that name, or a shell pattern that matches it. */
bool cli_name_matches(const char *name, const char *const *words, int count);

/* ---- for the backends ------------------------------------------------------------------------ */

/* Takes one election, and how long nobody has led it. `to` is the cli_names. */
typedef void cli_tell_name(void *to, const char *name, size_t length, uint64_t unused_ms);
cli_tell_name cli_names_take;

/* Asks an open server for the elections of its namespace. False: it does not list them. */
typedef bool cli_ask_names(doctor *d, irx_medium *medium, cli_tell_name *tell, void *to);
/* Opens the server, and asks it. False if it cannot be reached, which was reported. */
bool cli_names_of_server(cli_names *all, const irx__settings *settings, const irx_url *url,
                         const irx_medium_class *class, cli_ask_names *ask);

/* The column `list` of the table in backends.c. */
bool cli_list_local(cli_names *all, const irx__settings *settings, const irx_url *url);
bool cli_list_redis(cli_names *all, const irx__settings *settings, const irx_url *url);
bool cli_list_redis_quorum(cli_names *all, const irx__settings *settings, const irx_url *url);
bool cli_list_postgres(cli_names *all, const irx__settings *settings, const irx_url *url);
bool cli_list_etcd(cli_names *all, const irx__settings *settings, const irx_url *url);

/* list.c: reports who leads each of these elections. It overwrites the option `name`. Returns the exit status. */
typedef void cli_report(void *argument, const char *name, const irx_leader *leader,
                        irx_election *election);
int cli_survey(cli_arguments *arguments, const cli_names *chosen, cli_report *report,
               void *argument);

#endif
