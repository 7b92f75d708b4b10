/* A Lease as JSON, whatever it is for: how its fields are read, and how a new version is drafted. */
#ifndef IRX_KUBE_OBJECT_H
#define IRX_KUBE_OBJECT_H

#include "medium/kubernetes/names.h"

#include <yyjson/yyjson.h>

/* Fields, as paths with spaces between their keys. */
#define IRX__KUBE_NAME "metadata name"
#define IRX__KUBE_UID "metadata uid"
#define IRX__KUBE_VERSION "metadata resourceVersion"
#define IRX__KUBE_LABEL "metadata labels " IRX__KUBE_ELECTION
#define IRX__KUBE_LOCK_LABEL "metadata labels " IRX__KUBE_LOCK_OF
#define IRX__KUBE_RENEWAL_LABEL "metadata labels " IRX__KUBE_RENEWAL
#define IRX__KUBE_NOTE(name) "metadata annotations interrex/" name
#define IRX__KUBE_HOLDER "spec holderIdentity"
#define IRX__KUBE_DURATION "spec leaseDurationSeconds"
#define IRX__KUBE_RENEWED "spec renewTime"

#define IRX__KUBE_API "coordination.k8s.io/v1"
#define IRX__KUBE_SECOND_NS INT64_C(1000000000)

/* Empty where there is no such text. A zero follows it. */
irx__span irx__kube_text(yyjson_val *object, const char *path);
/* 0 where there is no such number from 0 to INT32_MAX. */
int64_t irx__kube_number(yyjson_val *object, const char *path);

/* What is being written. That memory ran out on the way shows at its end. */
typedef struct irx__kube_draft {
    yyjson_mut_doc *document;
    bool failed;
} irx__kube_draft;

/* Begins as a copy of `object`, or empty where that is null. */
irx__kube_draft irx__kube_draft_of(yyjson_val *object);
/* A null text is one for which memory ran out. */
void irx__kube_put_text(irx__kube_draft *draft, const char *path, const char *text);
void irx__kube_put_number(irx__kube_draft *draft, const char *path, int64_t number);
void irx__kube_put_time(irx__kube_draft *draft, const char *path, int64_t unix_ns);
/* A null value is left out. */
void irx__kube_put_copy(irx__kube_draft *draft, const char *path, yyjson_mut_val *value);
void irx__kube_remove_label(irx__kube_draft *draft, const char *name);
/* Makes it a Lease of that name and election. */
void irx__kube_put_lease(irx__kube_draft *draft, const char *name, const irx__kube_names *names);
/* Leaves it without an owner if the name or the uid is empty. */
void irx__kube_put_owner(irx__kube_draft *draft, const char *api, const char *kind,
                         const char *name, const char *uid);
/* Has the server stop tracking who wrote which field of `object`, unless somebody applies it. */
void irx__kube_put_untracked(irx__kube_draft *draft, yyjson_val *object);
/* Ends the draft. The text is the caller's to free, and null without memory. */
char *irx__kube_print(irx__kube_draft *draft);

/* The body of a DELETE that removes this version of an object and no other; likewise. */
char *irx__kube_print_condition(const char *version);

#endif
