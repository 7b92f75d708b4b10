/* Reads a node's quota, size and last compaction from its metrics, and decides when they call for a
 * warning. The metrics are the only source that has all three in every version and for every user. No
 * source tells whether automatic compaction is configured, so it must never claim that it is not. */
#include "medium/etcd/history.h"

#include <stdio.h>
#include <yyjson/yyjson.h>

enum {
    UNCOMPACTED_SHARE = 16, /* a fast election fills this part of the default quota in 19 hours */
    UNCOMPACTED_S = 2 * 24 * 3600 /* longer than the usual retention periods */
};

/* The value of a sample without labels, 0 if it is negative, or -1 if there is none. Go writes large ones as 2.147483648e+09, which is a
 * JSON number; strtod would depend on the locale. */
static int64_t sample(irx__span metrics, const char *name)
{
    irx__span line, word;
    for (bool more = true; more;) {
        more = irx__span_cut(&metrics, '\n', &line);
        if (irx__span_cut(&line, ' ', &word) && irx__span_is(word, name)) {
            yyjson_doc *document = yyjson_read(line.text, line.length, 0);
            yyjson_val *root = yyjson_doc_get_root(document);
            const double value = yyjson_get_num(root);
            const bool fits = yyjson_is_num(root) && value < 1e18;
            yyjson_doc_free(document);
            return fits ? (int64_t)(value > 0 ? value : 0) : -1;
        }
    }
    return -1;
}

bool irx__etcd_history_read(irx__span metrics, irx__etcd_history *history)
{
    const int64_t compacted = sample(metrics, "etcd_debugging_mvcc_compact_revision");
    const int64_t started_s = sample(metrics, "process_start_time_seconds");
    *history = (irx__etcd_history){
        .used_bytes = sample(metrics, "etcd_mvcc_db_total_size_in_use_in_bytes"),
        .quota_bytes = sample(metrics, "etcd_server_quota_backend_bytes"),
        .started_s = started_s > 0 ? started_s : 0,
        .is_compacted = compacted > 0,
    };
    return compacted >= 0 && history->used_bytes >= 0 && history->quota_bytes > 0;
}

bool irx__etcd_history_worries(const irx__etcd_history *history, int64_t wall_ns)
{
    if (history->is_compacted) {
        return history->used_bytes >= history->quota_bytes / 2;
    }
    const bool is_old =
        history->started_s > 0 && wall_ns / 1000000000 - history->started_s >= UNCOMPACTED_S;
    return is_old || history->used_bytes >= history->quota_bytes / UNCOMPACTED_SHARE;
}

const char *irx__etcd_history_tell(const irx__etcd_history *history,
                                   char story[IRX__ETCD_STORY_MAX])
{
    snprintf(story, IRX__ETCD_STORY_MAX,
             "it has %s compacted, and uses %lld MiB of its %lld MiB quota",
             history->is_compacted ? "been" : "never been", (long long)(history->used_bytes >> 20),
             (long long)(history->quota_bytes >> 20));
    return history->is_compacted ? "compact it more often (--auto-compaction-retention), or raise "
                                   "--quota-backend-bytes"
                                 : "make sure that etcd runs with " IRX__ETCD_COMPACTION;
}
