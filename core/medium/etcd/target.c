/* Reads the URLs of the etcd medium. Decides what is well-formed, never what is reachable. */
#include "medium/etcd/target.h"

#include "base/error.h"
#include "base/url_query.h"

#include <string.h>

enum { DEFAULT_PORT = 2379 };

const char *const irx__etcd_schemes[] = {"etcd", "etcds", NULL};
const char *const irx__etcd_forms[] = {"etcd://", "etcds://", NULL};

_Static_assert(sizeof(irx__etcd_target) <= IRX_TARGET_MAX, "a URL has room for it");

/* Each member must be one. */
static int read_hosts(const irx_url *url, irx__span hosts, irx__etcd_target *target,
                      irx_error *error)
{
    irx__span rest = hosts, host;
    irx__url_server server;
    bool more = true;
    int failed = 0;
    if (hosts.length >= sizeof target->hosts) {
        return irx__error_set(error, IRX_ECONFIG,
                              "url \"%s\": the list of hosts is longer than %zu characters",
                              url->shown, sizeof target->hosts - 1);
    }
    while (more && !failed) {
        more = irx__span_cut(&rest, ',', &host);
        failed = irx__url_host(url, host, &server, error);
    }
    memcpy(target->hosts, hosts.text, hosts.length);
    return failed;
}

int irx__etcd_read_url(const char *text, const char *rest, irx_url *url, irx_error *error)
{
    irx__etcd_target *target = (irx__etcd_target *)url->target;
    irx__span path, authority;
    (void)text;
    target->tls = strcmp(url->scheme, "etcds") == 0;
    if (strstr(rest, "://")) {
        return irx__error_set(error, IRX_ECONFIG,
                              "url \"%s\": list the hosts without a scheme of their own, as in "
                              "etcd://a:2379,b:2379",
                              url->shown);
    }
    int failed = irx__url_split_query(url, rest, &path, NULL, NULL, error);
    failed = failed ? failed : irx__url_split_authority(url, &path, &authority, error);
    failed = failed ? failed : irx__url_credentials(url, &authority, &target->login, error);
    failed = failed ? failed : read_hosts(url, authority, target, error);
    if (!failed && path.length > 1) {
        failed = irx__error_set(error, IRX_ECONFIG,
                                "url \"%s\": nothing may follow the hosts: use the namespace "
                                "option to set the key prefix",
                                url->shown);
    }
    return failed;
}

void irx__etcd_member(const irx_url *url, unsigned index, irx__url_server *server)
{
    const char *hosts = irx__etcd_target_of(url)->hosts;
    irx__span rest = {hosts, strlen(hosts)}, host;
    unsigned count = 1;
    for (const char *at = hosts; *at; at++) {
        count += *at == ',';
    }
    for (unsigned i = 0; i <= index % count; i++) {
        irx__span_cut(&rest, ',', &host);
    }
    memset(server, 0, sizeof *server);
    irx__url_host(url, host, server, NULL); /* read_hosts has found no fault */
    server->port = server->port != 0 ? server->port : DEFAULT_PORT;
}
