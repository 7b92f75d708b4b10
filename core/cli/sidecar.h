/* What `run --http` adds when it only observes: it says whose exits it can report, and outlasts them. */
#ifndef IRX_CLI_SIDECAR_H
#define IRX_CLI_SIDECAR_H

#include "interrex.h"

typedef struct cli_sidecar {
    irx_election *election; /* null: this process is no sidecar */
    const char *name;
    bool quiet;
    size_t most_watched;   /* as it has logged */
    int64_t watched_ns;    /* when it last watched a member, or began */
    bool has_explained;    /* why it may watch none */
    int64_t stay_until_ns; /* 0: it has had no signal */
} cli_sidecar;

/* Before the election starts. */
cli_sidecar cli_sidecar_begin(irx_election *election, const char *name, bool quiet);
/* Logs what has changed, and gives when to look again. */
int64_t cli_sidecar_look(cli_sidecar *sidecar, int64_t now_ns);
void cli_sidecar_note_signal(cli_sidecar *sidecar, int number);
/* When the process ends, even if the store has not answered its stop. */
int64_t cli_sidecar_deadline(const cli_sidecar *sidecar);
/* Whether the stop has to wait, because a member's exit may still have to be reported. */
bool cli_sidecar_stays(const cli_sidecar *sidecar, int64_t now_ns);

#endif
