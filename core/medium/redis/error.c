/* Turns the error replies of Redis into typed errors that say what to do. Decides, in one table,
 * which of them mean that surely nothing was applied, and which of those are said for what the
 * server is; it must never say so of one that it does not know. */
#include "medium/redis/error.h"

#include "base/error.h"
#include "os/libc.h"

#include <string.h>

/* Surely not applied: every one of these is said before a command runs, or by the first
 * write of a script, and the scripts make all checks first, write once, and ignore refusals after
 * that. Any other error is unclear. MISPLACED is what a replica says of itself: only another server
 * can do what is asked. The rest passes while the server stays what it is, or (MOVED, ASK) is about
 * one key, while others that are asked for on the same connection may be here. */
/* clang-format off */
static const struct {
    const char *prefix;
    irx__redis_meaning meaning;
    int code;
    const char *story;
} refusals[] = {
    {"NOAUTH", IRX_REDIS_REFUSED, IRX_EAUTH, "it asks for a password: write redis://user:password@host or redis://:password@host"},
    {"WRONGPASS", IRX_REDIS_REFUSED, IRX_EAUTH, "the user name or password is wrong, or the user is disabled"},
    {"ERR invalid password", IRX_REDIS_REFUSED, IRX_EAUTH, "the password is wrong"},
    {"ERR AUTH <password> called without", IRX_REDIS_REFUSED, IRX_EAUTH, "it has no password set for the default user, yet the URL gives one"},
    {"NOPERM", IRX_REDIS_REFUSED, IRX_EAUTH, "the user lacks a right; docs/redis.md has the ACL line that suffices"},
    {"ERR The user executing the script", IRX_REDIS_REFUSED, IRX_EAUTH, "the user lacks a right; docs/redis.md has the ACL line that suffices"},
    {"ERR ACL failure in script", IRX_REDIS_REFUSED, IRX_EAUTH, "the user lacks a right; docs/redis.md has the ACL line that suffices"},
    {"The user executing the script", IRX_REDIS_REFUSED, IRX_EAUTH, "the user lacks a right; docs/redis.md has the ACL line that suffices"},
    {"READONLY", IRX_REDIS_MISPLACED, IRX_EUNAVAILABLE, "it is a replica: use the primary's address"},
    {"ERR WAIT cannot be used with replica", IRX_REDIS_MISPLACED, IRX_EUNAVAILABLE, "it is a replica: use the primary's address"},
    {"LOADING", IRX_REDIS_REFUSED, IRX_EUNAVAILABLE, "it is still loading its data"},
    {"MASTERDOWN", IRX_REDIS_MISPLACED, IRX_EUNAVAILABLE, "it is a replica that lost its primary: use the primary's address"},
    {"MISCONF", IRX_REDIS_REFUSED, IRX_EUNAVAILABLE, "it refuses writes because it can not save to disk: see its log"},
    {"NOREPLICAS", IRX_REDIS_REFUSED, IRX_EUNAVAILABLE, "it refuses writes because too few replicas are attached (min-replicas-to-write)"},
    {"BUSY", IRX_REDIS_REFUSED, IRX_EUNAVAILABLE, "a script of somebody else is running for too long (SCRIPT KILL ends it)"},
    {"CLUSTERDOWN", IRX_REDIS_REFUSED, IRX_EUNAVAILABLE, "its cluster is down"},
    {"TRYAGAIN", IRX_REDIS_REFUSED, IRX_EUNAVAILABLE, "its cluster is being resharded"},
    {"MOVED", IRX_REDIS_REFUSED, IRX_EUNSUPPORTED, "it is a node of a Redis Cluster: write redis+cluster:// in place of redis://"},
    {"ASK", IRX_REDIS_REFUSED, IRX_EUNAVAILABLE, "its cluster is moving this election to another node"},
    {"CROSSSLOT", IRX_REDIS_REFUSED, IRX_EUNSUPPORTED, "it spreads keys over shards: write redis+cluster:// for a Redis Cluster, or behind a proxy set a namespace with a hash tag, such as {interrex}"},
    {"OOM", IRX_REDIS_REFUSED, IRX_EFULL, "it has no memory left (maxmemory)"},
    {"WRONGTYPE", IRX_REDIS_REFUSED, IRX_EFOREIGN, "a key of this namespace is of another type: use another namespace"},
    {"NOSCRIPT", IRX_REDIS_REFUSED, IRX_EUNAVAILABLE, "it forgot a script that it has just loaded"},
    {"ERR max number of clients", IRX_REDIS_REFUSED, IRX_EUNAVAILABLE, "it has no connection to spare (maxclients)"},
    {"ERR DB index", IRX_REDIS_REFUSED, IRX_ECONFIG, "it has no database of that number"},
    {"ERR invalid DB index", IRX_REDIS_REFUSED, IRX_ECONFIG, "it has no database of that number"},
    {"ERR unknown command", IRX_REDIS_REFUSED, IRX_EUNSUPPORTED, "it lacks a command that is needed, or it was renamed"},
    {"BARRED", IRX_REDIS_REFUSED, IRX_EUNSUPPORTED, "it does not let scripts call a command that elections need"},
    {"DENIED", IRX_REDIS_REFUSED, IRX_EAUTH, "it runs in protected mode and takes local connections only"},
};
/* clang-format on */

static bool begins(const redisReply *reply, const char *prefix)
{
    size_t length = strlen(prefix);
    return reply->str && reply->len >= length && memcmp(reply->str, prefix, length) == 0;
}

bool irx__redis_is_noscript(const redisReply *reply)
{
    return reply->type == REDIS_REPLY_ERROR && begins(reply, "NOSCRIPT");
}

int irx__redis_explain(const redisReply *reply, const char *shown_url, irx__redis_meaning *meaning,
                       irx_error *error)
{
    char said[121];
    size_t length = reply->str ? reply->len : 0;
    /* The arguments that Redis repeats may be those of AUTH. */
    const char *echo = length > 0 ? memmem(reply->str, length, ", with args", 11) : NULL;
    length = echo ? (size_t)(echo - reply->str) : length;
    size_t kept = length < sizeof said - 1 ? length : sizeof said - 1;

    for (size_t i = 0; i < kept; i++) {
        char c = reply->str[i];
        said[i] = '?';
        if (c >= ' ' && c <= '~') {
            said[i] = c;
        }
    }
    said[kept] = '\0';
    for (size_t i = 0; i < sizeof refusals / sizeof refusals[0]; i++) {
        if (begins(reply, refusals[i].prefix)) {
            *meaning = refusals[i].meaning;
            return irx__error_set(error, refusals[i].code, "%.120s: %s (Redis: %s)", shown_url,
                                  refusals[i].story, said);
        }
    }
    *meaning = IRX_REDIS_UNCLEAR;
    return irx__error_set(error, IRX_EPROTOCOL, "%.120s answered an error we do not expect: %s",
                          shown_url, said);
}
