/* Decides how a transaction is written. It knows no election: what has to hold is its caller's to
 * say. */
#include "medium/etcd/txn.h"

#include "base/base64.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum { CONDITIONS, THEN, ELSE, PARTS };

static const char *const part_names[PARTS] = {"compare", "success", "failure"};

bool irx__etcd_txn_begin(irx__etcd_txn *txn)
{
    *txn = (irx__etcd_txn){0};
    txn->to = open_memstream(&txn->text, &txn->length);
    if (!txn->to) {
        return false;
    }
    fprintf(txn->to, "{\"%s\":[", part_names[CONDITIONS]);
    return true;
}

bool irx__etcd_txn_end(irx__etcd_txn *txn)
{
    fputs("]}", txn->to);
    bool whole = !ferror(txn->to) && !txn->failed;
    whole = fclose(txn->to) == 0 && whole;
    if (!whole) {
        free(txn->text);
        txn->text = NULL;
    }
    return whole;
}

static void go_to(irx__etcd_txn *txn, unsigned part)
{
    for (; txn->part < part; txn->part++) {
        fprintf(txn->to, "],\"%s\":[", part_names[txn->part + 1]);
        txn->items = 0;
    }
}

/* One more item, in this part or in the later one that has begun. */
static void item(irx__etcd_txn *txn, unsigned part)
{
    go_to(txn, part);
    if (txn->items++ > 0) {
        fputc(',', txn->to);
    }
}

void irx__etcd_then(irx__etcd_txn *txn)
{
    go_to(txn, THEN);
}

void irx__etcd_else(irx__etcd_txn *txn)
{
    go_to(txn, ELSE);
}

irx__etcd_txn irx__etcd_nest(irx__etcd_txn *txn)
{
    item(txn, THEN);
    fprintf(txn->to, "{\"request_txn\":{\"%s\":[", part_names[CONDITIONS]);
    return (irx__etcd_txn){.to = txn->to};
}

void irx__etcd_unnest(irx__etcd_txn *txn, const irx__etcd_txn *inner)
{
    fputs("]}}", txn->to);
    txn->failed = txn->failed || inner->failed;
}

/* A key or a part of one. */
static void write_name(FILE *to, const char *name, const char *key, size_t length)
{
    char letters[IRX_BASE64_LENGTH(IRX__ETCD_KEY_MAX) + 1];
    irx__base64_encode(key, length, letters);
    fprintf(to, "\"%s\":\"%s\"", name, letters);
}

static void write_key(FILE *to, const char *key)
{
    write_name(to, "key", key, strlen(key));
}

/* The range ends after all keys with this prefix. */
static void write_range_end(FILE *to, const char *prefix)
{
    char end[IRX__ETCD_KEY_MAX];
    const size_t length = strlen(prefix);
    memcpy(end, prefix, length);
    end[length - 1]++;
    fputc(',', to);
    write_name(to, "range_end", end, length);
}

static void write_prefix(FILE *to, const char *prefix)
{
    write_key(to, prefix);
    write_range_end(to, prefix);
}

/* ---- conditions ------------------------------------------------------------------------------ */

void irx__etcd_if_revision(irx__etcd_txn *txn, const char *key, int64_t revision)
{
    item(txn, CONDITIONS);
    fprintf(txn->to, "{\"target\":\"MOD\",\"mod_revision\":\"%" PRId64 "\",", revision);
    write_key(txn->to, key);
    fputc('}', txn->to);
}

void irx__etcd_if_exists(irx__etcd_txn *txn, const char *key, bool exists)
{
    item(txn, CONDITIONS);
    fprintf(txn->to, "{\"target\":\"CREATE\",\"result\":\"%s\",\"create_revision\":\"0\",",
            exists ? "GREATER" : "EQUAL");
    write_key(txn->to, key);
    fputc('}', txn->to);
}

/* ---- changes --------------------------------------------------------------------------------- */

void irx__etcd_put(irx__etcd_txn *txn, const char *key, irx__etcd_bytes value, int64_t lease)
{
    char *letters = malloc(IRX_BASE64_LENGTH(value.length) + 1);
    if (!letters) {
        txn->failed = true;
        return;
    }
    irx__base64_encode(value.at, value.length, letters);
    item(txn, THEN);
    fputs("{\"request_put\":{", txn->to);
    write_key(txn->to, key);
    if (lease != 0) {
        fprintf(txn->to, ",\"lease\":\"%" PRId64 "\"", lease);
    }
    fprintf(txn->to, ",\"value\":\"%s\"}}", letters);
    free(letters);
}

void irx__etcd_delete(irx__etcd_txn *txn, const char *key)
{
    item(txn, THEN);
    fputs("{\"request_delete_range\":{", txn->to);
    write_key(txn->to, key);
    fputs("}}", txn->to);
}

/* ---- questions ------------------------------------------------------------------------------- */

void irx__etcd_get(irx__etcd_txn *txn, const char *key, int64_t after)
{
    item(txn, THEN);
    fputs("{\"request_range\":{", txn->to);
    write_key(txn->to, key);
    if (after > 0 && after < INT64_MAX) {
        fprintf(txn->to, ",\"min_mod_revision\":\"%" PRId64 "\"", after + 1);
    }
    fputs("}}", txn->to);
}

void irx__etcd_list(irx__etcd_txn *txn, const char *prefix)
{
    item(txn, THEN);
    fputs("{\"request_range\":{", txn->to);
    write_prefix(txn->to, prefix);
    fputs(",\"keys_only\":true}}", txn->to);
}

void irx__etcd_get_page(irx__etcd_txn *txn, const char *prefix, const char *after, size_t limit)
{
    item(txn, THEN);
    fputs("{\"request_range\":{", txn->to);
    write_name(txn->to, "key", after, strlen(after) + 1); /* with its zero, it is the next key */
    write_range_end(txn->to, prefix);
    fprintf(txn->to, ",\"limit\":\"%" PRIu64 "\"}}", (uint64_t)limit);
}

bool irx__etcd_watch_body(const char *changed, const char *deleted, char **text, size_t *length)
{
    FILE *to = open_memstream(text, length);
    if (!to) {
        return false;
    }
    fputs("{\"create_request\":{", to);
    write_prefix(to, changed);
    fputs("}}\n{\"create_request\":{", to);
    write_prefix(to, deleted);
    fputs(",\"filters\":[\"NOPUT\"]}}", to);
    return fclose(to) == 0;
}
