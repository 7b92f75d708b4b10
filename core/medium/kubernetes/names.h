/* What an election and its members are called in Kubernetes, which allows few characters. */
#ifndef IRX_KUBE_NAMES_H
#define IRX_KUBE_NAMES_H

#include "base/digits.h"

enum {
    IRX__KUBE_LABEL_MAX = 63, /* characters of a namespace, or of a label's value */
    IRX__KUBE_NAME_MAX = 253  /* characters of an object's name */
};

/* Every Lease of an election has this label. */
#define IRX__KUBE_ELECTION "interrex/election"
/* The label of a Lease whose last write was a mere renewal. Its value names the holder. */
#define IRX__KUBE_RENEWAL "interrex/renewal"
/* The record of a lock also has this one, because a simplified name does not show whose lock it is. */
#define IRX__KUBE_LOCK_OF "interrex/lock-of"

typedef struct irx__kube_names {
    char lease[IRX_NAME_MAX + 1];
    char label[IRX__KUBE_LABEL_MAX + 1];   /* the value of IRX__KUBE_ELECTION */
    char lock_of[IRX__KUBE_LABEL_MAX + 1]; /* the label of a lock's election; else empty */
} irx__kube_names;

bool irx__kube_is_namespace(irx__span name);

/* `prefix` is the option namespace, which is no namespace of Kubernetes. */
void irx__kube_name(const char *prefix, const char *name, irx__kube_names *names);
/* Writes the name of a member's own Lease, and returns it. */
const char *irx__kube_name_member(const irx__kube_names *names, irx_id session,
                                  char name[IRX__KUBE_NAME_MAX + 1]);
/* Likewise of its liveness Lease. */
const char *irx__kube_name_liveness(const irx__kube_names *names, irx_id session,
                                    char name[IRX__KUBE_NAME_MAX + 1]);

#endif
