/* The media that are built in, and which of them a URL means. */
#ifndef IRX_MEDIUM_REGISTRY_H
#define IRX_MEDIUM_REGISTRY_H

#include "medium/medium.h"

/* Adding a medium is a name here: its class is irx__medium_<name>. The order is the one in which
 * people are told of them. The first ones keep a ledger, and tests/medium holds each of them against the
 * contract; kubernetes has tests/kubernetes, and the others are made of several ledgers. */
#define IRX_LEDGER_MAP(X) X(local) X(memory) X(redis) X(postgres) X(etcd)
#define IRX_MEDIUM_MAP(X) IRX_LEDGER_MAP(X) X(kubernetes) X(redis_quorum) X(peers) X(host)

#define IRX__MEDIUM_DECLARE(name) extern const irx_medium_class irx__medium_##name;
IRX_MEDIUM_MAP(IRX__MEDIUM_DECLARE)
#undef IRX__MEDIUM_DECLARE

/* Reads a URL whole. *class (may be null) is the medium that it means. IRX_ECONFIG with the part,
 * the value and the rule in *error. */
int irx__medium_read_url(const char *text, irx_url *url, const irx_medium_class **class,
                         irx_error *error);

#endif
