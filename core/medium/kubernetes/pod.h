/* The pod that this process runs in, as the owner of its member Leases. */
#ifndef IRX_KUBE_POD_H
#define IRX_KUBE_POD_H

#include "medium/kubernetes/object.h"

/* All zero: there is none. */
typedef struct irx__kube_pod {
    char name[IRX__KUBE_NAME_MAX + 1];
    char uid[64];
} irx__kube_pod;

/* Fills *pod if the service account's token is bound to a pod of that namespace. */
void irx__kube_pod_read(const char *token, const char *namespace_name, irx__kube_pod *pod);

#endif
