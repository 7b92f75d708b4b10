/* Finds a context, its cluster and its user in kubeconfig files, as kubectl does: the first file that
 * has a name defines it. What would change who we are or where we connect, and is not built, is refused.
 * It must never run a program that a kubeconfig names. */
#include "medium/kubernetes/kubeconfig.h"

#include "base/base64.h"
#include "base/error.h"

#include <errno.h>
#include <libyaml/yaml.h>
#include <limits.h>

typedef struct file {
    struct file *next;
    yaml_document_t document;
    char path[];
} file;

/* A node, and the file that it is in. `node` is null where there is none. */
typedef struct entry {
    file *file;
    yaml_node_t *node;
} entry;

static int out_of_memory(irx_error *error)
{
    return irx__error_set(error, IRX_ENOMEM, "out of memory for a kubeconfig");
}

/* ---- files ----------------------------------------------------------------------------------- */

static int parse(FILE *stream, file *into, irx_error *error)
{
    yaml_parser_t parser;
    int failed = 0;
    if (!yaml_parser_initialize(&parser)) {
        return out_of_memory(error);
    }
    yaml_parser_set_input_file(&parser, stream);
    if (!yaml_parser_load(&parser, &into->document)) {
        failed = irx__error_set(error, IRX_ECONFIG, "kubeconfig %.200s, line %zu: %s", into->path,
                                parser.problem_mark.line + 1,
                                parser.problem ? parser.problem : "out of memory");
    }
    yaml_parser_delete(&parser);
    return failed;
}

/* Leaves *to null where there is no such file. */
static int load(irx__span path, file **to, irx_error *error)
{
    file *loaded = calloc(1, sizeof *loaded + path.length + 1);
    int failed = 0;
    if (!loaded) {
        return out_of_memory(error);
    }
    memcpy(loaded->path, path.text, path.length);
    FILE *stream = fopen(loaded->path, "re");
    if (stream) {
        failed = parse(stream, loaded, error);
        *to = failed ? NULL : loaded;
        fclose(stream);
    } else if (errno != ENOENT) {
        failed = irx__error_set(error, IRX_ECONFIG, "kubeconfig %.200s: %s", loaded->path,
                                strerror(errno));
    }
    if (!*to) {
        free(loaded);
    }
    return failed;
}

/* ---- nodes ----------------------------------------------------------------------------------- */

static entry root(file *of)
{
    return (entry){of, yaml_document_get_root_node(&of->document)};
}

static entry at(entry beside, int index)
{
    return (entry){beside.file, yaml_document_get_node(&beside.file->document, index)};
}

/* Empty for what is missing, null, or no scalar. */
static const char *text(entry of)
{
    if (!of.node || of.node->type != YAML_SCALAR_NODE) {
        return "";
    }
    const char *value = (const char *)of.node->data.scalar.value;
    const bool plain = of.node->data.scalar.style == YAML_PLAIN_SCALAR_STYLE;
    return plain && (strcmp(value, "null") == 0 || strcmp(value, "~") == 0) ? "" : value;
}

static entry field(entry of, const char *key)
{
    if (of.node && of.node->type == YAML_MAPPING_NODE) {
        for (yaml_node_pair_t *pair = of.node->data.mapping.pairs.start;
             pair < of.node->data.mapping.pairs.top; pair++) {
            if (strcmp(text(at(of, pair->key)), key) == 0) {
                return at(of, pair->value);
            }
        }
    }
    return (entry){of.file, NULL};
}

/* `kind` is "context", "cluster" or "user". */
static int find(file *files, const char *kind, const char *name, entry *found, irx_error *error)
{
    char plural[16], shown[IRX__SHOWN_MAX];
    snprintf(plural, sizeof plural, "%ss", kind);
    for (file *each = files; each; each = each->next) {
        const entry list = field(root(each), plural);
        if (!list.node || list.node->type != YAML_SEQUENCE_NODE) {
            continue;
        }
        for (yaml_node_item_t *item = list.node->data.sequence.items.start;
             item < list.node->data.sequence.items.top; item++) {
            if (strcmp(text(field(at(list, *item), "name")), name) == 0) {
                *found = field(at(list, *item), kind);
                return 0;
            }
        }
    }
    irx__show((irx__span){name, strlen(name)}, shown);
    return irx__error_set(error, IRX_ECONFIG,
                          "kubeconfig %.200s has no %s \"%s\": kubectl config get-%s lists them",
                          files->path, kind, shown, plural);
}

/* ---- settings -------------------------------------------------------------------------------- */

/* A relative path counts from the file's directory. */
static int take_path(entry of, irx__shared_text **to, irx_error *error)
{
    char path[PATH_MAX];
    const char *said = text(of), *slash = strrchr(of.file->path, '/');
    const int directory = slash && said[0] != '/' ? (int)(slash + 1 - of.file->path) : 0;
    snprintf(path, sizeof path, "%.*s%s", directory, of.file->path, said);
    return !said[0] || irx__shared_text_set(to, path) ? 0 : out_of_memory(error);
}

/* PEM stands in base64 under "<key>-data", or in the file that `key` names. */
static int take_pem(entry of, const char *key, irx__shared_text **to, irx_error *error)
{
    char data_key[32];
    snprintf(data_key, sizeof data_key, "%s-data", key);
    const char *letters = text(field(of, data_key));
    size_t length = strlen(letters);
    if (length == 0) {
        return take_path(field(of, key), to, error);
    }
    char *pem = calloc(1, length + 1);
    int failed = 0;
    if (pem && !(irx__base64_decode(letters, pem, length, &length) && strstr(pem, "-----BEGIN"))) {
        failed = irx__error_set(error, IRX_ECONFIG,
                                "kubeconfig %.200s: %s must be PEM in base64, on one line",
                                of.file->path, data_key);
    } else if (!pem || !irx__shared_text_set(to, pem)) {
        failed = out_of_memory(error);
    }
    free(pem);
    return failed;
}

static int refuse_unbuilt(entry of, irx_error *error)
{
    static const char *const keys[] = {"exec", "auth-provider", "username", "as", "proxy-url"};
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        const entry found = field(of, keys[i]);
        if (text(found)[0] || (found.node && found.node->type == YAML_MAPPING_NODE)) {
            return irx__error_set(
                error, IRX_ECONFIG,
                "kubeconfig %.160s: \"%s\" is not supported. Run kubectl proxy, and "
                "use kubernetes://NAMESPACE?server=http://127.0.0.1:8001",
                of.file->path, keys[i]);
        }
    }
    return 0;
}

static int take_cluster(entry of, irx__kube_place *place, irx__access *access, irx_error *error)
{
    snprintf(place->server, sizeof place->server, "%s", text(field(of, "server")));
    snprintf(access->tls_server_name, sizeof access->tls_server_name, "%s",
             text(field(of, "tls-server-name")));
    access->tls_verify = strcmp(text(field(of, "insecure-skip-tls-verify")), "true") != 0;
    const int failed = refuse_unbuilt(of, error);
    return failed ? failed : take_pem(of, "certificate-authority", &access->tls_ca, error);
}

static int take_user(entry of, irx__kube_cluster *cluster, irx_error *error)
{
    const char *token = text(field(of, "token"));
    if (token[0] && !irx__shared_text_set(&cluster->token, token)) {
        return out_of_memory(error);
    }
    int failed = refuse_unbuilt(of, error);
    failed = failed ? failed : take_path(field(of, "tokenFile"), &cluster->token_file, error);
    failed = failed ? failed : take_pem(of, "client-certificate", &cluster->access.tls_cert, error);
    return failed ? failed : take_pem(of, "client-key", &cluster->access.tls_key, error);
}

static int take_context(file *files, const char *name, irx__kube_place *place,
                        irx__kube_cluster *cluster, irx_error *error)
{
    entry context = {0}, part = {0};
    for (file *each = files; each && !name[0]; each = each->next) {
        name = text(field(root(each), "current-context"));
    }
    if (!name[0]) {
        return irx__error_set(
            error, IRX_ECONFIG,
            "kubeconfig %.200s has no current-context: add ?context=NAME to the URL", files->path);
    }
    int failed = find(files, "context", name, &context, error);
    const char *user = text(field(context, "user"));
    snprintf(place->namespace_name, sizeof place->namespace_name, "%s",
             text(field(context, "namespace")));
    failed =
        failed ? failed : find(files, "cluster", text(field(context, "cluster")), &part, error);
    failed = failed ? failed : take_cluster(part, place, &cluster->access, error);
    if (failed || !user[0] || cluster->access.asks_login) {
        return failed;
    }
    failed = find(files, "user", user, &part, error);
    return failed ? failed : take_user(part, cluster, error);
}

int irx__kubeconfig_read(const irx__kube_target *target, irx__kube_place *place,
                         irx__kube_cluster *cluster, irx_error *error)
{
    irx__span rest = {target->kubeconfig, strlen(target->kubeconfig)}, path;
    file *files = NULL, **end = &files;
    int failed = 0;
    for (bool more = true; more && !failed; end = *end ? &(*end)->next : end) {
        more = irx__span_cut(&rest, ':', &path);
        failed = load(path, end, error);
    }
    if (!failed) {
        failed =
            files ? take_context(files, target->context, place, cluster, error)
                  : irx__error_set(error, IRX_ECONFIG,
                                   "there is no kubeconfig %.200s: outside of a pod, name one by "
                                   "KUBECONFIG or by kubernetes:?kubeconfig=PATH",
                                   target->kubeconfig);
    }
    for (file *next; files; files = next) {
        next = files->next;
        yaml_document_delete(&files->document);
        free(files);
    }
    return failed;
}
