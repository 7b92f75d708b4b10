/* One run of a credential plugin, beside the event loop. */
#ifndef IRX_KUBE_CHILD_H
#define IRX_KUBE_CHILD_H

#include "medium/kubernetes/plugin.h"
#include "os/child.h"

enum { IRX__KUBE_CHILD_LIMIT_S = 60, IRX__KUBE_STDERR_MAX = 16 << 10 };

struct ev_loop;
typedef struct irx__kube_child irx__kube_child;

typedef struct irx__kube_outcome {
    int start_error;     /* the errno that kept it from starting, or 0 */
    const char *stopped; /* why it was killed, or null */
    irx__child_end end;
    const char *output;
    size_t length;
} irx__kube_outcome;

/* Called on the loop. The outcome lasts until the child is freed. */
typedef void irx__kube_child_ended(void *owner, const irx__kube_outcome *outcome);

/* Starts the plugin. Null, with errno, if there is no thread for it. */
irx__kube_child *irx__kube_child_start(struct ev_loop *loop, const irx__kube_plugin *plugin,
                                       irx__kube_child_ended *ended, void *owner);
/* Copies the beginning of what it has written to stderr so far. */
void irx__kube_child_stderr(irx__kube_child *child, char text[IRX__KUBE_STDERR_MAX]);
/* Kills it if it still runs, and `ended` is not called. Null is fine. */
void irx__kube_child_free(irx__kube_child *child);
/* In a forked child: closes the descriptors that would wake the loop. Null is fine. */
void irx__kube_child_forked(const irx__kube_child *child);

#endif
