/* Stands for a set of names that is too large to list, in a few words. */
#ifndef IRX_WORK_SUMMARY_H
#define IRX_WORK_SUMMARY_H

#include "ledger/work_list.h"

enum { IRX__SUMMARY_POINTS_LEAST = 2, IRX__SUMMARY_POINTS_MOST = 16 };

/* Writes `1 + points` odd words, which are thus no notes. Unnamed work is left out. */
void irx__work_summarize(const irx__work_set *work, size_t points, uint32_t *words);
/* The result is certain if one set contains the other, and has fewer further names than there are points. */
irx__work_difference irx__work_summary_compare(const irx__work_set *own, const uint32_t *words,
                                               size_t points);

#endif
