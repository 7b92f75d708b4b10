/* Problems as the samples of a metric. samples.c names it. */
#ifndef IRX_PROBLEM_SAMPLES_H
#define IRX_PROBLEM_SAMPLES_H

#include "features/problems/problem_list.h"
#include "interrex.h"

#define IRX__PROBLEM_METRIC "interrex_problem"

/* The bytes that the values of their labels need. */
size_t irx__problem_label_bytes(const irx__problems *list);
/* Writes a sample for each problem of this handle, and its labels to `labels`. Returns the samples' end. */
irx_sample *irx__problem_samples_write(irx_sample *at, const irx_metric *metric,
                                       const char *election, const irx__problems *list,
                                       char *labels);
/* Drops what several members in this process have all reported, and without `by_work` all but the first
 * of each kind. Returns the new end. */
irx_sample *irx__problem_samples_merge(irx_sample *first, irx_sample *end, bool by_work);

#endif
