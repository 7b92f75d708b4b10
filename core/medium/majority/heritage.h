/* The published value among several stores: which version counts, what a new leader inherits, and when
 * a publish is over. It is as pure as majority.h, and knows versions only; value.c has the bytes.
 *
 * A store holds one version. Publish k of term T is {T, k}. A new leader writes what it inherited again,
 * as a *stamp*: a version above all of earlier terms and below {T, 1}, which encodes the version that
 * the value was published under. Applications see only that one, so a failover changes nothing for them.
 * The *ballot* of a version is the term of the leader that wrote it. */
#ifndef IRX_MAJORITY_HERITAGE_H
#define IRX_MAJORITY_HERITAGE_H

#include "medium/majority/majority.h"

/* ---- versions -------------------------------------------------------------------------------- */

static inline bool irx__same_version(irx_version a, irx_version b)
{
    return a.term == b.term && a.index == b.index;
}

/* What the leader of `term` writes for a value that is stored as `of`, which may be none. */
irx_version irx__version_stamp(irx_version of, uint64_t term);
/* The version that applications see; {0, 0}: no value. */
irx_version irx__version_origin(irx_version stored);
uint64_t irx__version_ballot(irx_version stored);

/* A majority of the present voters holds it, or a later one of its ballot: no later leader inherits
 * anything older. */
bool irx__majority_is_chosen(const irx__majority *m, irx_version stored);
/* May the application see it? */
bool irx__majority_shows(const irx__majority *m, irx_version stored);

/* ---- writing --------------------------------------------------------------------------------- */

/* The stores that are to be sent m->writes now. To be asked after each operation and each answer. */
uint32_t irx__majority_spread(irx__majority *m);
/* The write of a version to one store, but for its id, deadline and bytes. */
irx_op irx__majority_write(const irx__majority *m, int server, irx_version version);

/* A publish under way. */
typedef struct irx__majority_publish {
    irx_version version;
    irx_version writing; /* that version, or the stamp that has to be chosen before it is sent */
    uint32_t asked;      /* the stores whose answer to `writing` is still to come */
} irx__majority_publish;

typedef enum irx__progress {
    IRX_PROGRESS_WAITS,
    IRX_PROGRESS_SEND, /* `writing` is to be sent to the stores of `asked` */
    IRX_PROGRESS_DONE,
    IRX_PROGRESS_UNKNOWN, /* it may or may not take effect */
    IRX_PROGRESS_REFUSED  /* it never will */
} irx__progress;

/* Numbers a publish of the leader of `term`. */
irx__majority_publish irx__majority_number(irx__majority *m, uint64_t term);
/* To be asked at first, and after each change of `asked` or of what a store holds. `reachable`: the
 * stores that can be asked. Where SEND changes m->writes, its bytes are those of this publish. */
irx__progress irx__majority_progress(irx__majority *m, irx__majority_publish *publish,
                                     uint32_t reachable);

/* ---- for majority.c and standing.c ----------------------------------------------------------- */

/* Notes a version that some store showed. */
void irx__heritage_note(irx__majority *m, irx_version stored);
/* A majority has answered the operation under way. */
void irx__heritage_answered(irx__majority *m);
/* Plans a claim of the stores that are `open`: the ones to ask, or none where it has to wait. */
uint32_t irx__heritage_plan(irx__majority *m, uint32_t open, int64_t now_ns);
/* A majority granted the claim. False: they don't tell yet what it inherits. */
bool irx__heritage_take(irx__majority *m, const irx_record *record);
/* What was taken is chosen; or, as too many stores refused it, it won't be. */
bool irx__heritage_is_secure(const irx__majority *m);
bool irx__heritage_is_hopeless(const irx__majority *m);
/* Before each renewal. */
void irx__heritage_renew(irx__majority *m);

#endif
