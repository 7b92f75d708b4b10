/* Reads the URLs of the Kubernetes medium, and decides where the cluster's settings come from. The
 * order is controller-runtime's: the URL, $KUBECONFIG, the pod, the home directory. It opens no
 * file. */
#include "medium/kubernetes/target.h"

#include "base/error.h"
#include "base/url_parts.h"
#include "medium/kubernetes/names.h"
#include "os/environment.h"
#include "os/path.h"

#include <stdio.h>
#include <string.h>

#define POD_ACCOUNT "/var/run/secrets/kubernetes.io/serviceaccount"

const char *const irx__kube_schemes[] = {"kubernetes", NULL};
const char *const irx__kube_forms[] = {"kubernetes:", NULL};

_Static_assert(sizeof(irx__kube_target) <= IRX_TARGET_MAX, "a URL has room for it");

#define TAKE(field)                                                                                \
    static int take_##field(const irx_url *url, const irx__url_parameter *parameter,               \
                            irx__span value, void *to, irx_error *error)                           \
    {                                                                                              \
        irx__kube_target *target = to;                                                             \
        return irx__url_decode(url, parameter->name, value, target->field, sizeof target->field,   \
                               error);                                                             \
    }
TAKE(server)
TAKE(account)
TAKE(kubeconfig)
TAKE(context)

const irx__url_parameter irx__kube_parameters[] = {
    IRX__URL_MASKED("server", take_server),
    IRX__URL_PLAIN("account", take_account),
    IRX__URL_PLAIN("kubeconfig", take_kubeconfig),
    IRX__URL_PLAIN("context", take_context),
    IRX__URL_REFUSED("namespace", "belongs before the '?': write kubernetes://NAMESPACE"),
    {0},
};

static const char *variable(const char *name)
{
    const char *value = irx__environment_get(name);
    return value && value[0] ? value : NULL;
}

static int refuse(const irx_url *url, const char *rule, irx_error *error)
{
    return irx__error_set(error, IRX_ECONFIG, "url \"%.160s\": %s", url->shown, rule);
}

static int use_pod(const irx_url *url, irx__kube_target *target, irx_error *error)
{
    const char *host = variable("KUBERNETES_SERVICE_HOST");
    const char *port = variable("KUBERNETES_SERVICE_PORT");
    if (!host) {
        return refuse(url, "account needs server where KUBERNETES_SERVICE_HOST is not set", error);
    }
    snprintf(target->server, sizeof target->server,
             strchr(host, ':') ? "https://[%s]:%s" : "https://%s:%s", host, port ? port : "443");
    target->is_pod = true;
    if (!target->account[0]) {
        strcpy(target->account, POD_ACCOUNT);
    }
    return 0;
}

static int choose_source(const irx_url *url, irx__kube_target *target, irx_error *error)
{
    const char *paths = variable("KUBECONFIG"), *home = irx__path_home();
    if ((target->server[0] || target->account[0]) &&
        (target->kubeconfig[0] || target->context[0])) {
        return refuse(url, "give either server and account, or kubeconfig and context", error);
    }
    if (target->server[0] || target->kubeconfig[0]) {
        return 0;
    }
    if (target->account[0] ||
        (!paths && !target->context[0] && variable("KUBERNETES_SERVICE_HOST"))) {
        return use_pod(url, target, error);
    }
    const size_t room = sizeof target->kubeconfig;
    const int length =
        paths ? snprintf(target->kubeconfig, room, "%s", paths)
              : snprintf(target->kubeconfig, room, "%s/.kube/config", home ? home : "~");
    return (size_t)length < room
               ? 0
               : refuse(url, "KUBECONFIG is too long: name one file by ?kubeconfig=", error);
}

int irx__kube_read_url(const char *text, const char *rest, irx_url *url, irx_error *error)
{
    irx__kube_target *target = (irx__kube_target *)url->target;
    irx__span path, name = {"", 0};
    (void)text;
    int failed = irx__url_split_query(url, rest, &path, irx__kube_parameters, target, error);
    if (!failed && path.length > 0) {
        failed = irx__url_split_authority(url, &path, &name, error);
    }
    if (failed) {
        return failed;
    }
    if (path.length > 1 || (name.length > 0 && !irx__kube_is_namespace(name))) {
        return refuse(url,
                      "only a Kubernetes namespace may follow the //: up to 63 lower-case letters, "
                      "digits and '-'. The name option selects the Lease, and ?server= the server",
                      error);
    }
    memcpy(target->namespace_name, name.text, name.length);
    return choose_source(url, target, error);
}
