/* Finds a context, its cluster and its user in kubeconfig files, as kubectl does: the first file that
 * has a name defines it. A setting that would change who we are or where we connect must never be
 * ignored: it is followed, or refused by name. */
#include "medium/kubernetes/kubeconfig.h"

#include "base/error.h"
#include "medium/kubernetes/yaml_tree.h"
#include "os/file.h"
#include "os/path.h"

#include <errno.h>

typedef irx__kube_entry entry;

typedef struct file {
    struct file *next;
    yyjson_mut_doc *document;
    entry root;
    char path[];
} file;

/* ---- files ----------------------------------------------------------------------------------- */

static void parse(FILE *stream, file *into)
{
    irx_error why;
    into->document = irx__yaml_read(stream, &why);
    if (!into->document) {
        irx__error_set(into->root.error, why.code, "kubeconfig %.200s, %s", into->path, why.text);
        return;
    }
    into->root.node = irx__kube_entry_expect(
        into->root, "the file", yyjson_mut_doc_get_root(into->document), YYJSON_TYPE_OBJ);
    const char *kind = irx__kube_entry_text(into->root, "kind");
    const char *version = irx__kube_entry_text(into->root, "apiVersion");
    if ((kind[0] && strcmp(kind, "Config") != 0) || (version[0] && strcmp(version, "v1") != 0)) {
        irx__kube_entry_refuse(into->root, "kind must be Config, and apiVersion v1");
    }
}

/* Null where there is no such file. */
static file *load(irx__span path, irx_error *error)
{
    file *loaded = calloc(1, sizeof *loaded + path.length + 1);
    irx__kube_entry_need((entry){.error = error}, loaded);
    if (!loaded) {
        return NULL;
    }
    memcpy(loaded->path, path.text, path.length);
    loaded->root = (entry){loaded->path, NULL, error};
    FILE *stream = irx__file_stream(loaded->path);
    if (stream) {
        parse(stream, loaded);
    }
    if (stream ? ferror(stream) : errno != ENOENT) {
        irx__error_set(error, IRX_ECONFIG, "kubeconfig %.200s: %s", loaded->path, strerror(errno));
    }
    if (!stream) {
        free(loaded);
        return NULL;
    }
    fclose(stream);
    return loaded;
}

/* `kind` is "context", "cluster" or "user". */
static entry find(const file *files, const char *kind, const char *name)
{
    const entry none = {files->path, NULL, files->root.error};
    char shown[IRX__SHOWN_MAX];
    for (const file *each = files; each; each = each->next) {
        const entry item = irx__kube_entry_named(each->root, kind, name);
        if (item.node) {
            return irx__kube_entry_mapping(item, kind);
        }
    }
    irx__show((irx__span){name, strlen(name)}, shown);
    irx__kube_entry_refuse(none, "there is no %s \"%s\": kubectl config get-%ss lists them", kind,
                           shown, kind);
    return none;
}

/* ---- settings -------------------------------------------------------------------------------- */

static void take_text(entry of, const char *key, char *to, size_t room)
{
    if ((size_t)snprintf(to, room, "%s", irx__kube_entry_text(of, key)) >= room) {
        irx__kube_entry_refuse(of, "%s is longer than %zu bytes", key, room - 1);
    }
}

/* Frees `text`. Null leaves *to as it is. */
static void share(entry of, char *text, irx__shared_text **to)
{
    irx__kube_entry_need(of, !text || irx__shared_text_set(to, text));
    free(text);
}

/* PEM stands in base64 under "<key>-data", or in the file that `key` names. */
static void take_pem(entry of, const char *key, irx__shared_text **to)
{
    char data_key[32];
    snprintf(data_key, sizeof data_key, "%s-data", key);
    const char *letters = irx__kube_entry_text(of, data_key);
    if (!letters[0]) {
        share(of, irx__kube_entry_path(of, key), to);
        return;
    }
    char *pem = irx__yaml_decode(letters);
    if (irx__kube_entry_text(of, key)[0]) {
        irx__kube_entry_refuse(of, "give either %s or %s", key, data_key);
    } else if (!pem || !strstr(pem, "-----BEGIN")) {
        irx__kube_entry_refuse(of, "%s must be PEM in base64, without spaces", data_key);
    }
    share(of, pem, to);
}

static void refuse_unsupported(entry of, const char *key, yyjson_type type)
{
    yyjson_mut_val *value = irx__kube_entry_get(of, key, type);
    if (yyjson_mut_get_len(value) > 0) {
        irx__kube_entry_refuse(of,
                               "\"%s\" is not supported. Run kubectl proxy, and use "
                               "kubernetes://NAMESPACE?server=http://127.0.0.1:8001",
                               key);
    }
}

static void take_cluster(entry of, irx__kube_place *place, irx__access *access)
{
    take_text(of, "server", place->server, sizeof place->server);
    take_text(of, "tls-server-name", access->tls_server_name, sizeof access->tls_server_name);
    access->tls_verify = !irx__kube_entry_flag(of, "insecure-skip-tls-verify");
    refuse_unsupported(of, "proxy-url", YYJSON_TYPE_STR);
    take_pem(of, "certificate-authority", &access->tls_ca);
    if (access->tls_ca && !access->tls_verify) {
        irx__kube_entry_refuse(of,
                               "give either a certificate-authority or insecure-skip-tls-verify");
    }
}

static void take_token(entry of, irx__kube_cluster *cluster)
{
    const char *token = irx__kube_entry_text(of, "token");
    size_t length = strlen(token);
    while (length > 0 && strchr("\r\n", token[length - 1])) { /* a block scalar ends with one */
        length--;
    }
    if (!irx__kube_is_token((irx__span){token, length})) {
        irx__kube_entry_refuse(of, "token must be one line of less than 16 KiB");
    }
    irx__kube_entry_need(of, length == 0 || irx__shared_text_set(&cluster->token, token));
    share(of, irx__kube_entry_path(of, "tokenFile"), &cluster->token_file);
}

static void take_user(entry of, entry server, irx__kube_cluster *cluster)
{
    refuse_unsupported(of, "auth-provider", YYJSON_TYPE_OBJ);
    refuse_unsupported(of, "username", YYJSON_TYPE_STR);
    refuse_unsupported(of, "password", YYJSON_TYPE_STR);
    refuse_unsupported(of, "as", YYJSON_TYPE_STR);
    refuse_unsupported(of, "as-uid", YYJSON_TYPE_STR);
    refuse_unsupported(of, "as-groups", YYJSON_TYPE_ARR);
    refuse_unsupported(of, "as-user-extra", YYJSON_TYPE_OBJ);
    take_token(of, cluster);
    take_pem(of, "client-certificate", &cluster->access.tls_cert);
    take_pem(of, "client-key", &cluster->access.tls_key);
    const entry exec = irx__kube_entry_mapping(of, "exec");
    if (exec.node) {
        irx__kube_plugin_read(exec, server, irx__shared_text_read(cluster->access.tls_ca),
                              &cluster->plugin);
    }
}

static void take_context(const file *files, const char *name, irx__kube_place *place,
                         irx__kube_cluster *cluster)
{
    for (const file *each = files; each && !name[0]; each = each->next) {
        name = irx__kube_entry_text(each->root, "current-context");
    }
    if (!name[0]) {
        irx__kube_entry_refuse(files->root,
                               "there is no current-context: add ?context=NAME to the URL");
    }
    const entry context = find(files, "context", name);
    const char *user = irx__kube_entry_text(context, "user");
    snprintf(place->namespace_name, sizeof place->namespace_name, "%s",
             irx__kube_entry_text(context, "namespace"));
    const entry server = find(files, "cluster", irx__kube_entry_text(context, "cluster"));
    take_cluster(server, place, &cluster->access);
    if (user[0] && !cluster->access.asks_login) {
        take_user(find(files, "user", user), server, cluster);
    }
}

int irx__kubeconfig_read(const irx__kube_target *target, irx__kube_place *place,
                         irx__kube_cluster *cluster, irx_error *error)
{
    irx__span rest = {target->kubeconfig, strlen(target->kubeconfig)}, path;
    file *files = NULL, **end = &files;
    irx_error why = {0};
    for (bool more = true; more && !why.code; end = *end ? &(*end)->next : end) {
        more = irx__span_cut(&rest, IRX__PATH_LIST_SEPARATOR, &path);
        *end = load(path, &why);
    }
    if (!why.code && files) {
        take_context(files, target->context, place, cluster);
    } else if (!why.code) {
        irx__error_set(&why, IRX_ECONFIG,
                       "there is no kubeconfig %.200s: outside of a pod, name one by "
                       "KUBECONFIG or by kubernetes:?kubeconfig=PATH",
                       target->kubeconfig);
    }
    for (file *next; files; files = next) {
        next = files->next;
        yyjson_mut_doc_free(files->document);
        free(files);
    }
    return why.code ? irx__error_set(error, why.code, "%s", why.text) : 0;
}
