/* The samples of the metrics that have two labels of their own. samples.c names them. */
#ifndef IRX_LABELLED_H
#define IRX_LABELLED_H

#include "interrex.h"

#define IRX__PROBLEM_METRIC "interrex_problem"
#define IRX__ADDS_METRIC "interrex_queue_adds_total"

/* One election's values of such a metric. All zero is none. */
typedef struct irx__labelled {
    double *values;
    size_t count;
    char *labels; /* two terminated texts for each value */
    size_t label_bytes;
    bool is_out_of_memory;
} irx__labelled;

void irx__labelled_add(irx__labelled *rows, const char *first, const char *second, double value);
void irx__labelled_free(irx__labelled *rows);
/* Writes a sample for each row, and copies the labels to `labels`. Returns the samples' end. */
irx_sample *irx__labelled_write(irx_sample *at, const irx_metric *metric, const char *election,
                                const irx__labelled *rows, char *labels);
/* Joins the samples that several members in this process have, and without `by_both` all that share the
 * first label. Counters add up. Returns the new end. */
irx_sample *irx__labelled_merge(irx_sample *first, irx_sample *end, bool by_both);

#endif
