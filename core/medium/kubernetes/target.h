/* Where to find out about a Kubernetes cluster: what a URL says, and the environment where it is
 * silent. */
#ifndef IRX_KUBE_TARGET_H
#define IRX_KUBE_TARGET_H

#include "base/url_query.h"
#include "medium/kubernetes/names.h"

/* What is not said is empty. Either `server` or `kubeconfig` is said. */
typedef struct irx__kube_target {
    char namespace_name[IRX__KUBE_LABEL_MAX + 1];
    char server[512];      /* "https://host:port" */
    char account[1024];    /* the directory of a service account */
    char kubeconfig[2048]; /* paths, separated as in $PATH */
    char context[256];
    bool is_pod; /* `server` is that of the cluster in which this process runs */
} irx__kube_target;

static inline const irx__kube_target *irx__kube_target_of(const irx_url *url)
{
    return (const irx__kube_target *)url->target;
}

extern const char *const irx__kube_schemes[];
extern const char *const irx__kube_forms[];
extern const irx__url_parameter irx__kube_parameters[];

/* The class's read_url. */
int irx__kube_read_url(const char *text, const char *rest, irx_url *url, irx_error *error);

#endif
