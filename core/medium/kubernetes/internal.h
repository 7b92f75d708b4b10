/* The parts of the Kubernetes medium: what they share. A file calls only those that stand above it
 * here. */
#ifndef IRX_KUBE_INTERNAL_H
#define IRX_KUBE_INTERNAL_H

#include "medium/http/http.h"
#include "medium/inprocess/calls.h"
#include "medium/kubernetes/answer.h"
#include "medium/kubernetes/child.h"
#include "medium/kubernetes/cluster.h"
#include "medium/kubernetes/lease.h"
#include "medium/kubernetes/liveness.h"
#include "medium/server/server.h"

/* An API server works on one request of a connection at a time. So requests have several connections,
 * which are opened as they are needed. */
enum { IRX__KUBE_LANES = 16 };

enum {
    IRX__KUBE_NAMED_MAX = 32, /* with more elections than this, all of the namespace are watched */
    IRX__KUBE_SELECTOR_MAX = (IRX__KUBE_NAMED_MAX + 1) * (IRX__KUBE_LABEL_MAX + 1),
    IRX__KUBE_PATH_MAX = 512,
    IRX__KUBE_WATCH_PATH_MAX = IRX__KUBE_PATH_MAX + IRX__KUBE_SELECTOR_MAX
};

typedef struct irx__kube_request irx__kube_request;
typedef IRX__QUEUE(irx__kube_request) irx__kube_requests;

/* A connection to the API server. */
typedef struct irx__kube_lane {
    irx_medium *medium;
    irx__http *http;
    irx__resolver *resolver;    /* null: it is closed */
    bool is_busy;               /* it is being opened, or awaits an answer */
    irx__kube_request *request; /* whose answer that is; null: nobody cares any more */
    unsigned certificate;       /* login.certificates when it was opened */
} irx__kube_lane;

typedef enum irx__kube_verb {
    IRX_KUBE_GET,
    IRX_KUBE_CREATE,
    IRX_KUBE_UPDATE, /* only the version that the body names */
    IRX_KUBE_APPLY,  /* creates or changes, whatever is there */
    IRX_KUBE_PATCH,  /* changes, and never creates */
    IRX_KUBE_DELETE
} irx__kube_verb;

typedef void irx__kube_answered(void *owner, irx__kube_answer *answer);

/* Its owner keeps it, and may use it for one request after the other. */
struct irx__kube_request {
    void *owner;
    int64_t latest_ns;   /* it is given up if it still waits for a lane then */
    int64_t deadline_ns; /* of its answer; 0: some seconds after it is sent */
    bool is_urgent;      /* a leadership depends on it */
    bool is_late;        /* it has waited too long for the last answer, and is not sent at all */
    /* ---- the pool's own */
    irx__kube_answered *answered; /* null: it is not under way */
    irx__kube_verb verb;
    char path[IRX__KUBE_PATH_MAX];
    char *body;
    irx__kube_lane *lane; /* null: it waits for one */
    irx__kube_request *next;
    irx__kube_request *previous;
};

#define IRX__KUBE_CHORE_LIMIT_NS (10 * IRX__KUBE_SECOND_NS)

typedef struct irx__kube_listed irx__kube_listed;

/* A sweep's progress through the locks of one election. */
typedef struct irx__kube_sweep {
    irx__kube_request request;
    int64_t due_ns;          /* of the next pass; 0: none is planned */
    irx__kube_listed *locks; /* of the last list */
    size_t count;
    size_t left;          /* to look at, which is also the index of the current one */
    yyjson_doc *document; /* that `rows` refers to */
    yyjson_arr_iter rows; /* of the current lock, still to be deleted */
} irx__kube_sweep;

/* seat->data: what we know of its election, and what is under way there. */
typedef struct irx__kube_seat {
    irx_medium *medium;
    irx__kube_names names;

    irx__calls calls;
    irx__kube_request request; /* of the first call */
    irx_outcome outcome;       /* of that call, while it only has to remove our row */
    yyjson_doc *document;      /* that `lease` refers to */
    irx__kube_lease lease;     /* as it was read or written last */
    uint64_t highest_term;
    int64_t booted_ns; /* Unix time less the boot clock's, at our last claim */

    irx__kube_rows rows;
    irx__kube_request chore; /* keeps the rows up to date, beside the calls */
    irx_id subject;          /* whose Lease that deletes or checks */
    irx_id session;          /* ours; none: we only look on */
    irx_id former_session;   /* ours until it left */
    int64_t listed_ns;       /* when the last list was asked for */
    bool has_list;
    bool is_row_sure;  /* the last write of our row was answered */
    bool is_row_large; /* that write was for a large election */
    char row_uid[64];
    int64_t row_heard_ns;   /* when the watch, or its list, last showed our row */
    int64_t watch_since_ns; /* when the watch last listed */
    int64_t alive_ns;       /* when our liveness Lease was written last */

    irx__kube_sweep sweep;

    bool is_watched;
    ev_timer watch; /* for the silence of the holder */
} irx__kube_seat;

/* How much a request matters, from least to most. */
typedef enum irx__kube_rank { IRX_KUBE_WATCH, IRX_KUBE_ORDINARY, IRX_KUBE_URGENT } irx__kube_rank;

typedef struct irx__kube_pause {
    int64_t until_ns;
    irx_error why;
} irx__kube_pause;

/* The state of the credential plugin. The credential itself is kept in the cluster. */
typedef struct irx__kube_login {
    void (*ended)(irx_medium *medium, const irx_error *failure); /* null failure: it succeeded */
    irx__kube_child *child;                                      /* null: it is not running */
    int64_t renew_ns;
    int64_t expires_ns;    /* 0: there is no credential */
    unsigned count;        /* of credentials so far */
    unsigned certificates; /* how often the certificate has changed */
} irx__kube_login;

struct irx_medium {
    irx__server server;
    irx__kube_cluster cluster;
    char place[352];      /* "kubernetes://namespace at host:port" */
    char leases[128];     /* the path of that namespace's Leases */
    irx__tls_client *tls; /* null: plain */
    irx__kube_lane lanes[IRX__KUBE_LANES];
    irx__kube_requests waiting;
    irx__kube_requests refused; /* are told so after the answer that is being told */
    irx__kube_request greeting;
    bool is_failing; /* the channel's end is about to be told */
    irx__kube_login login;
    irx__kube_pause pauses[IRX_KUBE_URGENT + 1];
    ev_timer deadline; /* of the requests that wait for a pause or for the plugin */

    irx__kube_lane news;             /* has the watch */
    int64_t opened_ns;               /* when that was opened last */
    int64_t heard_ns;                /* when it told something last */
    uint64_t version;                /* up to which it has told everything; 0: unknown */
    bool watches_all;                /* of the namespace's elections */
    bool skips_renewals;             /* it selects no Lease with the label IRX__KUBE_RENEWAL */
    int64_t hears_renewals_until_ns; /* at least, because a seat has needed them */
    bool has_warned;                 /* that the watch is refused */
    char selector[IRX__KUBE_SELECTOR_MAX];
};

/* ---- lane.c: one connection ------------------------------------------------------------------ */

/* The request that callbacks of a lane's connection are given. */
typedef struct irx__kube_sent {
    irx__http_request base;
    irx__kube_lane *lane;
    irx__kube_rank rank;
    unsigned credential; /* login.count when it was sent */
} irx__kube_sent;

static inline irx__kube_rank irx__kube_rank_of(const irx__kube_request *request)
{
    return request->is_urgent ? IRX_KUBE_URGENT : IRX_KUBE_ORDINARY;
}

/* The hooks' owner is the medium. False without memory. */
bool irx__kube_lane_init(irx__kube_lane *lane, irx_medium *medium, const irx__http_hooks *hooks);
void irx__kube_lane_open(irx__kube_lane *lane);
/* `how` is copied. Whatever goes wrong is told by the hook, later. */
void irx__kube_lane_send(irx__kube_lane *lane, const irx__http_request *how, irx__kube_verb verb,
                         const char *path, const char *body);
void irx__kube_lane_close(irx__kube_lane *lane);

/* ---- login.c: the credential plugin ---------------------------------------------------------- */

/* Whether requests have a credential to go with. Always true without a plugin. */
bool irx__kube_login_is_valid(const irx_medium *medium, int64_t now_ns);
/* Starts the plugin if it is due. False, with *why, if it is needed and cannot be started. */
bool irx__kube_login_keep(irx_medium *medium, int64_t now_ns, irx_error *why);
/* The error for a request that could not wait for the plugin. */
void irx__kube_login_explain(irx_medium *medium, irx_error *why);
/* The server answered 401 to that credential. */
void irx__kube_login_rejected(irx_medium *medium, unsigned count);
void irx__kube_login_stop(irx_medium *medium);

/* ---- pause.c: Retry-After -------------------------------------------------------------------- */

/* Call it while the answer is told. `why` is what the answer means. */
void irx__kube_pause_note(const irx__kube_sent *sent, unsigned status, const irx_error *why);

/* ---- pool.c: requests, on whichever lane is free --------------------------------------------- */

void irx__kube_pool_init(irx_medium *medium);
/* Takes the body, which is null for a GET, or where memory was out. `answered` is called once and
 * later, unless the request is cancelled or the channel ends. */
void irx__kube_ask(irx_medium *medium, irx__kube_request *request, irx__kube_answered *answered,
                   irx__kube_verb verb, char *body, const char *path_format, ...)
    __attribute__((format(printf, 6, 7)));
void irx__kube_cancel(irx_medium *medium, irx__kube_request *request);
/* Has the channel end soon, by the hook of a lane. Null: memory is out. */
void irx__kube_fail(irx_medium *medium, const irx_error *why);

/* For the hooks of the lanes. The second is false where the channel goes on without that lane. */
void irx__kube_pool_opened(void *medium, irx__http *http);
bool irx__kube_pool_suffers(irx_medium *medium, irx__http *http);

/* ---- members.c: the member table ------------------------------------------------------------- */

/* Lists the Leases of any election. */
void irx__kube_list_named(irx_medium *medium, irx__kube_request *request,
                          irx__kube_answered *answered, const irx__kube_names *names);

/* Each asks by the seat's `request`. The answers to the first two go to the functions behind them. */
void irx__kube_list(irx_seat *seat, irx__kube_answered *answered);
void irx__kube_join(irx_seat *seat, const irx_op *op, irx__kube_answered *answered);
void irx__kube_leave(irx_seat *seat, const irx_op *op, irx__kube_answered *answered);
void irx__kube_take_list(irx_seat *seat, const irx__kube_answer *list);
void irx__kube_take_own(irx_seat *seat, yyjson_val *object);

/* The watch told of an object that may be a member's Lease. The seat may be gone afterwards. */
void irx__kube_member_heard(irx_seat *seat, yyjson_val *object, bool is_deleted);
/* Since that time it has told of all members that there are. Likewise. */
void irx__kube_members_heard(irx_seat *seat, int64_t since_ns);
/* Begins a chore, if one is due. */
void irx__kube_tend(irx_seat *seat);

/* ---- sweep.c: abandoned locks ---------------------------------------------------------------- */

void irx__kube_sweep_if_due(irx_seat *seat);
/* The seat is detached, or the channel has ended. */
void irx__kube_sweep_drop(irx__kube_seat *mine);

/* ---- renewals.c: who watches them ------------------------------------------------------------ */

bool irx__kube_needs_renewals(const irx__kube_seat *mine);
/* True if no seat has needed them lately, and one is in a large election. */
bool irx__kube_may_skip_renewals(irx_medium *medium);

/* ---- watch.c: reasons to look ---------------------------------------------------------------- */

extern const irx__http_hooks irx__kube_watch_hooks;
void irx__kube_watch_init(irx_seat *seat);
/* Begins a watch, unless one stands that tells of this seat's election. */
void irx__kube_watch_keep(irx_seat *seat);

/* ---- operation.c ----------------------------------------------------------------------------- */

void irx__kube_submit(irx_medium *medium, irx_seat *seat, const irx_op *op);

#endif
