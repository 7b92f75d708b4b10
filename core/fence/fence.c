/* The texts by which a resource itself refuses a deposed leader. They run where the resource is; this
 * file hands them out, the same ones to every language, and decides nothing. */
#include <interrex.h>
#include <interrex_embedded.h>
#include <string.h>

static const struct {
    const char *store;
    const char *text;
} fences[] = {
    {"redis", irx__lua_fence},
    {"postgres", irx__sql_fence_postgres},
    {"mysql", irx__sql_fence_mysql},
    {"feed", irx__lua_feed},
    {"outbox_schema", irx__sql_outbox_schema},
    {"outbox_advance", irx__sql_outbox_advance},
    {"outbox_read", irx__sql_outbox_read},
    {"queue_add", irx__sql_queue_add},
    {"queue_add_jobs", irx__sql_queue_add_jobs},
    {"queue_add_large", irx__sql_queue_add_large},
    {"queue_bulk", irx__lua_queue_bulk},
    {"queue_call", irx__sql_queue_call},
    {"queue_claim", irx__sql_queue_claim},
    {"queue_duplicate", irx__lua_queue_duplicate},
    {"queue_feed", irx__sql_queue_feed},
    {"queue_install", irx__sql_queue_install},
    {"queue_locate", irx__sql_queue_locate},
    {"queue_receipt", irx__lua_queue_receipt},
};

const char *irx_fence(const char *store)
{
    for (size_t i = 0; i < sizeof fences / sizeof *fences; i++) {
        if (strcmp(store, fences[i].store) == 0) {
            return fences[i].text;
        }
    }
    return NULL;
}
