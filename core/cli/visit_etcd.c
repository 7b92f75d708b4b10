/* Asks an etcd what the library itself never asks, on the medium's own connection. It must not answer for
 * it: what was refused is no answer. */
#include "cli/names.h"
#include "cli/visits.h"
#include "medium/etcd/internal.h"
#include "medium/registry.h"

#include <stdlib.h>
#include <string.h>

typedef struct visit {
    irx__etcd_question base;
    bool *answered;
    void (*take)(void *to, const irx__etcd_answer *answer);
    void *to;
} visit;

static void answered(irx_medium *medium, irx__etcd_question *question,
                     const irx__etcd_answer *answer)
{
    visit *v = (visit *)question;
    (void)medium;
    v->take(v->to, answer);
    *v->answered = true;
}

bool cli_ask_etcd(doctor *d, irx_medium *medium, const char *path, char *body,
                  void (*take)(void *to, const irx__etcd_answer *answer), void *to)
{
    bool done = false;
    visit *v = d->lost ? NULL : malloc(sizeof *v);
    if (!v || !body) {
        free(v);
        free(body);
        return false;
    }
    *v = (visit){{.answered = answered}, &done, take, to};
    irx__etcd_ask(&medium->lanes[IRX_ETCD_COMMAND], &v->base, path, body, strlen(body));
    return doctor_await(d, &done);
}

/* ---- the elections of a namespace ------------------------------------------------------------ */

typedef struct listing {
    cli_tell_name *tell;
    void *to;
    size_t prefix_length;
} listing;

/* etcd keeps no time: whether it was used lately nobody knows. */
static void take_name(void *to, irx__span name)
{
    const listing *l = to;
    l->tell(l->to, name.text, name.length, 0);
}

static void take_names(void *to, const irx__etcd_answer *answer)
{
    irx__etcd_each(answer, 0, ((const listing *)to)->prefix_length, take_name, to);
}

static bool ask_names(doctor *d, irx_medium *medium, cli_tell_name *tell, void *to)
{
    char key[IRX__ETCD_KEY_MAX];
    irx__etcd_txn txn;
    if (!irx__etcd_txn_begin(&txn)) {
        return false;
    }
    irx__etcd_key(medium, "members/", "", key); /* somebody has joined each */
    irx__etcd_list(&txn, key);
    listing names = {tell, to, strlen(key)};
    char *body = irx__etcd_txn_end(&txn) ? txn.text : NULL;
    return cli_ask_etcd(d, medium, "/v3/kv/txn", body, take_names, &names);
}

bool cli_list_etcd(cli_names *all, const irx__settings *settings, const irx_url *url)
{
    return cli_names_of_server(all, settings, url, &irx__medium_etcd, ask_names);
}
