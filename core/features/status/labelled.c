/* irx_sample cannot grow, so the value of the second label is stored behind that of the first. */
#include "features/status/labelled.h"

#include "features/feeds/feed_report.h"

#include <stdlib.h>
#include <string.h>

const char *irx_metric_second_label(const irx_metric *metric)
{
    return strcmp(metric->name, IRX__PROBLEM_METRIC) == 0 ? "work"
           : strcmp(metric->name, IRX__ADDS_METRIC) == 0  ? "outcome"
                                                          : NULL;
}

static const char *after(const char *text)
{
    return text + strlen(text) + 1;
}

const char *irx_sample_second_label_value(const irx_sample *sample)
{
    return irx_metric_second_label(sample->metric) ? after(sample->label_value) : NULL;
}

void irx__labelled_add(irx__labelled *rows, const char *first, const char *second, double value)
{
    const size_t first_size = strlen(first) + 1, second_size = strlen(second) + 1;
    double *values = realloc(rows->values, (rows->count + 1) * sizeof *values);
    char *labels = realloc(rows->labels, rows->label_bytes + first_size + second_size);
    rows->values = values ? values : rows->values;
    rows->labels = labels ? labels : rows->labels;
    if (!values || !labels) {
        rows->is_out_of_memory = true;
        return;
    }
    values[rows->count++] = value;
    memcpy(labels + rows->label_bytes, first, first_size);
    memcpy(labels + rows->label_bytes + first_size, second, second_size);
    rows->label_bytes += first_size + second_size;
}

void irx__labelled_free(irx__labelled *rows)
{
    free(rows->values);
    free(rows->labels);
}

irx_sample *irx__labelled_write(irx_sample *at, const irx_metric *metric, const char *election,
                                const irx__labelled *rows, char *labels)
{
    /* A feed's problems are those of the election that it belongs to. */
    const char *infix = strstr(election, IRX__FEED_INFIX);
    const size_t length = infix ? (size_t)(infix - election) : strlen(election);
    const char *label = rows->count > 0 ? memcpy(labels, rows->labels, rows->label_bytes) : NULL;
    for (size_t i = 0; i < rows->count; i++, at++, label = after(after(label))) {
        *at = (irx_sample){.metric = metric, .label_value = label, .value = rows->values[i]};
        memcpy(at->election, election, length);
    }
    return at;
}

static int by_first(const irx_sample *a, const irx_sample *b)
{
    const int order = strcmp(a->election, b->election);
    return order != 0 ? order : strcmp(a->label_value, b->label_value);
}

static int by_labels(const void *first, const void *second)
{
    const irx_sample *a = first, *b = second;
    const int order = by_first(a, b);
    return order != 0 ? order : strcmp(after(a->label_value), after(b->label_value));
}

irx_sample *irx__labelled_merge(irx_sample *first, irx_sample *end, bool by_both)
{
    qsort(first, (size_t)(end - first), sizeof *first, by_labels);
    irx_sample *kept = first;
    for (const irx_sample *at = first; at < end; at++) {
        if (kept == first || (by_both ? by_labels(kept - 1, at) : by_first(kept - 1, at)) != 0) {
            *kept++ = *at;
        } else if (strcmp(at->metric->kind, "counter") == 0) {
            kept[-1].value += at->value;
        }
    }
    return kept;
}
