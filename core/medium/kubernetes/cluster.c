/* Puts together how the API server is reached: from a service account's directory or a kubeconfig, and
 * from the application's own options, which come first. It must never show a token. */
#include "medium/kubernetes/cluster.h"

#include "base/error.h"
#include "medium/kubernetes/kubeconfig.h"
#include "os/file.h"
#include "os/path.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

/* Reads the first word of a file. False, with errno, where there is none. */
static bool read_word(const char *path, char *word, size_t room)
{
    FILE *file = irx__file_stream(path);
    if (!file) {
        return false;
    }
    word[fread(word, 1, room - 1, file)] = '\0';
    fclose(file);
    word[strcspn(word, " \t\r\n")] = '\0';
    errno = ENODATA;
    return word[0];
}

/* The kubelet replaces the file long before its token expires. While it can't be read the last token
 * stays. */
const char *irx__kube_token(irx__kube_cluster *cluster)
{
    char token[IRX__KUBE_TOKEN_MAX];
    const char *path = irx__shared_text_read(cluster->token_file);
    if (path && read_word(path, token, sizeof token)) {
        irx__shared_text_set(&cluster->token, token);
    }
    return irx__shared_text_read(cluster->token);
}

static int out_of_memory(irx_error *error)
{
    return irx__error_set(error, IRX_ENOMEM, "out of memory for a backend");
}

static int read_account(const irx__kube_target *target, irx__kube_place *place,
                        irx__kube_cluster *cluster, irx_error *error)
{
    char path[IRX__PATH_MAX];
    strcpy(place->server, target->server);
    if (!target->account[0]) {
        return 0;
    }
    snprintf(path, sizeof path, "%s/namespace", target->account);
    if (!target->namespace_name[0] &&
        !read_word(path, place->namespace_name, sizeof place->namespace_name)) {
        return irx__error_set(error, IRX_ECONFIG,
                              "%.200s: %s; a pod needs automountServiceAccountToken: true", path,
                              strerror(errno));
    }
    snprintf(path, sizeof path, "%s/ca.crt", target->account);
    bool whole = irx__shared_text_set(&cluster->access.tls_ca, path);
    snprintf(path, sizeof path, "%s/token", target->account);
    whole =
        whole && (cluster->access.asks_login || irx__shared_text_set(&cluster->token_file, path));
    return whole ? 0 : out_of_memory(error);
}

static bool is_path(const char *text)
{
    while (*text > ' ' && *text < 0x7f && !strchr("?#", *text)) {
        text++;
    }
    return *text == '\0';
}

/* "https://host:port/prefix" */
static int take_server(const irx_url *url, const char *text, irx__kube_cluster *cluster,
                       irx_error *error)
{
    const bool tls = strncmp(text, "https://", 8) == 0;
    const char *host = tls ? text + 8 : strncmp(text, "http://", 7) == 0 ? text + 7 : "";
    const irx__span authority = {host, strcspn(host, "/")};
    const char *prefix = host + authority.length;
    size_t length = strlen(prefix);
    if (authority.length == 0 || authority.length >= sizeof cluster->authority ||
        length >= sizeof cluster->prefix || strchr(host, '@') || !is_path(host)) {
        char shown[128];
        irx__url_show(text, NULL, shown, sizeof shown);
        return irx__error_set(error, IRX_ECONFIG,
                              "url \"%.160s\": the API server \"%s\" must be https://host[:port]",
                              url->shown, shown);
    }
    while (length > 0 && prefix[length - 1] == '/') {
        length--;
    }
    memcpy(cluster->prefix, prefix, length);
    memcpy(cluster->authority, host, authority.length);
    cluster->access.tls = tls;
    const int failed = irx__url_host(url, authority, &cluster->server, error);
    if (cluster->server.port == 0) {
        cluster->server.port = tls ? 443 : 80;
    }
    return failed;
}

static int take_namespace(const irx_url *url, const char *found, irx__kube_cluster *cluster,
                          irx_error *error)
{
    const char *said = irx__kube_target_of(url)->namespace_name;
    const char *name = said[0] ? said : found[0] ? found : "default";
    const size_t length = strlen(name);
    if (!irx__kube_is_namespace((irx__span){name, length})) {
        char shown[IRX__SHOWN_MAX];
        irx__show((irx__span){name, length}, shown);
        return irx__error_set(
            error, IRX_ECONFIG,
            "url \"%.160s\": \"%s\" is not a valid namespace: write kubernetes://NAMESPACE",
            url->shown, shown);
    }
    memcpy(cluster->namespace_name, name, length);
    return 0;
}

static bool prefer(irx__shared_text **to, const irx__shared_text *given)
{
    return !given || irx__shared_text_set(to, irx__shared_text_read(given));
}

static int take_options(const irx__access *given, irx__access *access, irx_error *error)
{
    const char *key = given->asks_login ? "credentials" : irx__access_tls_option(given);
    if (key && !access->tls) {
        return irx__error_option(error, key, NULL, "needs an https:// API server");
    }
    if (given->tls_server_name[0]) {
        strcpy(access->tls_server_name, given->tls_server_name);
    }
    access->tls_verify = given->tls_verify && (access->tls_verify || given->tls_ca);
    const bool whole = prefer(&access->tls_ca, given->tls_ca) &&
                       prefer(&access->tls_cert, given->tls_cert) &&
                       prefer(&access->tls_key, given->tls_key);
    return whole ? 0 : out_of_memory(error);
}

int irx__kube_cluster_read(const irx_url *url, const irx__access *given, irx__kube_cluster *cluster,
                           irx_error *error)
{
    const irx__kube_target *target = irx__kube_target_of(url);
    irx__kube_place place = {0};
    *cluster = (irx__kube_cluster){
        .access = {.tls_verify = true, .asks_login = given && given->asks_login}};
    int failed = target->kubeconfig[0] ? irx__kubeconfig_read(target, &place, cluster, error)
                                       : read_account(target, &place, cluster, error);
    failed = failed ? failed : take_server(url, place.server, cluster, error);
    failed = failed ? failed : take_namespace(url, place.namespace_name, cluster, error);
    if (!failed && cluster->token_file && !irx__kube_token(cluster)) {
        return irx__error_set(
            error, IRX_ECONFIG, "no token in %.200s: %s%s",
            irx__shared_text_read(cluster->token_file), strerror(errno),
            target->account[0] ? "; a pod needs automountServiceAccountToken: true" : "");
    }
    failed = failed || !given ? failed : take_options(given, &cluster->access, error);
    if (!failed && target->is_pod && cluster->token) {
        irx__kube_pod_read(irx__kube_token(cluster), cluster->namespace_name, &cluster->pod);
    }
    /* As with kubectl, any other credential takes precedence, and plain HTTP gets none. */
    if (cluster->token || cluster->access.tls_cert || !cluster->access.tls) {
        irx__kube_plugin_drop(&cluster->plugin);
    }
    return failed;
}

void irx__kube_cluster_drop(irx__kube_cluster *cluster)
{
    irx__access_drop(&cluster->access);
    irx__shared_text_drop(&cluster->token);
    irx__shared_text_drop(&cluster->token_file);
    irx__kube_plugin_drop(&cluster->plugin);
}
