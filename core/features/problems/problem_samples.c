/* Turns problems into samples. irx_sample cannot grow, so the value of the second label is stored behind
 * that of the first. */
#include "features/problems/problem_samples.h"

#include "features/feeds/feed_report.h"

#include <stdlib.h>
#include <string.h>

const char *irx_metric_second_label(const irx_metric *metric)
{
    return strcmp(metric->name, IRX__PROBLEM_METRIC) == 0 ? "work" : NULL;
}

static const char *work_of(const irx_sample *sample)
{
    return sample->label_value + strlen(sample->label_value) + 1;
}

const char *irx_sample_second_label_value(const irx_sample *sample)
{
    return irx_metric_second_label(sample->metric) ? work_of(sample) : NULL;
}

size_t irx__problem_label_bytes(const irx__problems *list)
{
    size_t bytes = 0;
    for (size_t i = 0; i < list->count; i++) {
        const irx__problem *problem = &list->items[i];
        bytes += strlen(irx__problem_kind_text(problem->kind)) + strlen(problem->name) + 2;
    }
    return bytes;
}

static char *put(char *to, const char *text)
{
    const size_t size = strlen(text) + 1;
    memcpy(to, text, size);
    return to + size;
}

irx_sample *irx__problem_samples_write(irx_sample *at, const irx_metric *metric,
                                       const char *election, const irx__problems *list,
                                       char *labels)
{
    /* A feed's problems are those of the election that it belongs to. */
    const char *infix = strstr(election, IRX__FEED_INFIX);
    const size_t length = infix ? (size_t)(infix - election) : strlen(election);
    for (size_t i = 0; i < list->count; i++, at++) {
        *at = (irx_sample){.metric = metric, .label_value = labels, .value = 1};
        memcpy(at->election, election, length);
        labels = put(put(labels, irx__problem_kind_text(list->items[i].kind)), list->items[i].name);
    }
    return at;
}

static int by_kind(const irx_sample *a, const irx_sample *b)
{
    const int order = strcmp(a->election, b->election);
    return order != 0 ? order : strcmp(a->label_value, b->label_value);
}

static int by_labels(const void *first, const void *second)
{
    const irx_sample *a = first, *b = second;
    const int order = by_kind(a, b);
    return order != 0 ? order : strcmp(work_of(a), work_of(b));
}

irx_sample *irx__problem_samples_merge(irx_sample *first, irx_sample *end, bool by_work)
{
    qsort(first, (size_t)(end - first), sizeof *first, by_labels);
    irx_sample *kept = first;
    for (const irx_sample *at = first; at < end; at++) {
        if (kept == first || (by_work ? by_labels(kept - 1, at) : by_kind(kept - 1, at)) != 0) {
            *kept++ = *at;
        }
    }
    return kept;
}
