/* Several Redis servers that know nothing of one another as one store: redis+quorum://a,b,c. Reads its
 * URLs, whose parts but for the hosts are those of redis://; the rest is medium/majority. */
#include "medium/redis/several.h"

#include "base/error.h"
#include "medium/majority/internal.h"
#include "medium/redis/target.h"

#include <stdio.h>
#include <string.h>

enum { SERVERS_MIN = 3 };

static int several_read_url(const char *text, const char *rest, irx_url *url, irx_error *error)
{
    int failed = irx__redis_read_url(text, rest, url, error);
    int count = 1;
    for (const char *c = irx__redis_target_of(url)->hosts; *c; c++) {
        count += *c == ',' ? 1 : 0;
    }
    if (!failed && (count < SERVERS_MIN || count > IRX_MAJORITY_SERVERS_MAX)) {
        return irx__error_set(
            error, IRX_ECONFIG,
            "url \"%s\": it must name %d to %d independent servers, as in redis+quorum://a,b,c",
            url->shown, SERVERS_MIN, IRX_MAJORITY_SERVERS_MAX);
    }
    return failed;
}

int irx__redis_split_url(const irx_url *url, irx__part parts[IRX_MAJORITY_SERVERS_MAX])
{
    const irx__redis_target *whole = irx__redis_target_of(url);
    irx__span rest = {whole->hosts, strlen(whole->hosts)};
    int count = 0;
    while (rest.length > 0) {
        irx_url *one = &parts[count++].url;
        irx__redis_target *target = (irx__redis_target *)one->target;
        irx__span host;
        irx__span_cut(&rest, ',', &host);
        *one = *url;
        target->votes = true;
        memset(target->hosts, 0, sizeof target->hosts);
        (void)irx__url_host(url, host, &target->server, NULL); /* it was read before */
        snprintf(one->scheme, sizeof one->scheme, "%s", target->tls ? "rediss" : "redis");
        snprintf(one->shown, sizeof one->shown, "%s://%.*s", one->scheme, (int)host.length,
                 host.text);
    }
    return count;
}

static int several_open(const irx_medium_config *config, irx_medium **medium, irx_error *error)
{
    static const irx__majority_kind servers = {
        .class = &irx__medium_redis, .split_url = irx__redis_split_url, .keeps_no_value = true};
    return irx__quorum_open(config, &servers, medium, error);
}

static const char *const schemes[] = {"redis+quorum", "rediss+quorum", NULL};
static const char *const forms[] = {"redis+quorum://", NULL};

const irx_medium_class irx__medium_redis_quorum = {
    .schemes = schemes,
    .forms = forms,
    .parameters = irx__redis_parameters,
    .read_url = several_read_url,
    .has_presence = true,
    .needs_glances = true,
    .has_tls = true,
    .has_login = true,
    .guarantee_safe = IRX_GUARANTEE_MAJORITY,
    .open = several_open,
    .connect = irx__quorum_connect,
    .log_in = irx__quorum_log_in,
    .disconnect = irx__quorum_disconnect,
    .attach = irx__quorum_attach,
    .detach = irx__quorum_detach,
    .submit = irx__quorum_submit,
    .send_sign = irx__quorum_send_sign,
    .catch_up = irx__quorum_catch_up,
    .explain_silence = irx__quorum_explain_silence,
    .close = irx__quorum_close,
    .forked = irx__quorum_forked,
};
