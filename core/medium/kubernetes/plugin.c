/* Translates between a kubeconfig's `exec` section and the ExecCredential protocol of
 * client.authentication.k8s.io. It runs nothing, and must never quote an argument or a credential. */
#include "medium/kubernetes/plugin.h"

#include "base/base64.h"
#include "base/date.h"
#include "medium/kubernetes/object.h"
#include "medium/kubernetes/yaml_tree.h"
#include "medium/server/tls_internal.h"
#include "os/environment.h"
#include "os/path.h"

#include <stdio.h>

#define GROUP "client.authentication.k8s.io/"

/* ---- the command line ------------------------------------------------------------------------ */

/* Takes `word`, which is null if memory ran out. */
static void append(irx__kube_entry exec, irx__kube_words *words, char *word)
{
    char **list = word ? realloc(words->list, (words->count + 2) * sizeof *list) : NULL;
    irx__kube_entry_need(exec, list);
    if (!list) {
        free(word);
        return;
    }
    list[words->count++] = word;
    list[words->count] = NULL;
    words->list = list;
}

/* A command with a slash is made absolute, since the application may change its directory. */
static char *read_command(irx__kube_entry exec)
{
    const char *command = irx__kube_entry_text(exec, "command");
    if (!command[0]) {
        irx__kube_entry_refuse(exec, "exec has no command");
    }
    char *path =
        irx__path_directory_length(command) > 0 ? irx__kube_entry_path(exec, "command") : NULL;
    char *here = path && !irx__path_is_absolute(path) ? irx__path_current() : NULL, *whole;
    if (here && asprintf(&whole, "%s/%s", here, path) >= 0) {
        free(path);
        path = whole;
    }
    free(here);
    return path ? path : strdup(command);
}

static void read_arguments(irx__kube_entry exec, irx__kube_words *arguments)
{
    append(exec, arguments, read_command(exec));
    yyjson_mut_arr_iter items =
        yyjson_mut_arr_iter_with(irx__kube_entry_get(exec, "args", YYJSON_TYPE_ARR));
    for (yyjson_mut_val *item; (item = yyjson_mut_arr_iter_next(&items));) {
        const char *word = yyjson_mut_get_str(
            irx__kube_entry_expect(exec, "an item of args", item, YYJSON_TYPE_STR));
        append(exec, arguments, strdup(word ? word : ""));
    }
}

/* ---- the environment ------------------------------------------------------------------------- */

static void set(irx__kube_entry exec, irx__kube_words *all, const char *name, const char *value)
{
    char *variable;
    for (size_t i = all->count; i-- > 0;) {
        if (irx__environment_sets(all->list[i], name)) {
            free(all->list[i]);
            all->list[i] = all->list[--all->count];
        }
    }
    append(exec, all, value && asprintf(&variable, "%s=%s", name, value) >= 0 ? variable : NULL);
}

typedef struct heir {
    irx__kube_entry exec;
    irx__kube_words *all;
} heir;

static void inherit(void *argument, const char *variable)
{
    const heir *to = argument;
    append(to->exec, to->all, strdup(variable));
}

static void read_environment(irx__kube_entry exec, irx__kube_words *all)
{
    irx__kube_entry_need(exec, irx__environment_list(inherit, &(heir){exec, all}));
    yyjson_mut_arr_iter items =
        yyjson_mut_arr_iter_with(irx__kube_entry_get(exec, "env", YYJSON_TYPE_ARR));
    for (yyjson_mut_val *node; (node = yyjson_mut_arr_iter_next(&items));) {
        irx__kube_entry item = exec;
        item.node = irx__kube_entry_expect(exec, "an item of env", node, YYJSON_TYPE_OBJ);
        const char *name = irx__kube_entry_text(item, "name");
        if (!name[0]) {
            irx__kube_entry_refuse(exec, "an item of env has no name");
        }
        set(exec, all, name, irx__kube_entry_text(item, "value"));
    }
}

static void put_authority(irx__kube_draft *draft, irx__kube_entry cluster, const char *ca_pem)
{
    irx_error why;
    char *pem;
    if (irx__tls_pem("tls_ca", ca_pem, &pem, &why) != 0) {
        irx__kube_entry_refuse(cluster, "the file in certificate-authority cannot be read");
        return;
    }
    char *letters = malloc(IRX_BASE64_LENGTH(strlen(pem)) + 1);
    if (letters) {
        irx__base64_encode(pem, strlen(pem), letters);
    }
    irx__kube_put_text(draft, "spec cluster certificate-authority-data", letters);
    free(letters);
    free(pem);
}

static void put_cluster(irx__kube_draft *draft, irx__kube_entry cluster, const char *ca_pem)
{
    static const char *const paths[] = {"spec cluster server", "spec cluster tls-server-name",
                                        "spec cluster insecure-skip-tls-verify",
                                        "spec cluster disable-compression"};
    for (size_t i = 0; i < sizeof paths / sizeof *paths; i++) {
        const char *key = strrchr(paths[i], ' ') + 1;
        irx__kube_put_copy(draft, paths[i], yyjson_mut_obj_get(cluster.node, key));
    }
    const irx__kube_entry extension = irx__kube_entry_named(cluster, "extension", GROUP "exec");
    irx__kube_put_copy(draft, "spec cluster config",
                       yyjson_mut_obj_get(extension.node, "extension"));
    if (ca_pem) {
        put_authority(draft, cluster, ca_pem);
    }
}

static void set_request(irx__kube_entry exec, irx__kube_entry cluster, const char *ca_pem,
                        irx__kube_plugin *plugin)
{
    irx__kube_draft draft = irx__kube_draft_of(NULL);
    irx__kube_put_text(&draft, "kind", "ExecCredential");
    irx__kube_put_text(&draft, "apiVersion", plugin->version);
    irx__kube_put_copy(&draft, "spec interactive", yyjson_mut_false(draft.document));
    if (irx__kube_entry_flag(exec, "provideClusterInfo")) {
        put_cluster(&draft, cluster, ca_pem);
    }
    const bool had_memory = !draft.failed;
    char *request = irx__kube_print(&draft);
    if (!request && had_memory) {
        irx__kube_entry_refuse(cluster, "the extension " GROUP "exec has a value that JSON "
                                        "cannot express: write numbers in plain decimal");
    }
    set(exec, &plugin->environment, "KUBERNETES_EXEC_INFO", request);
    free(request);
}

/* ---- the section ----------------------------------------------------------------------------- */

void irx__kube_plugin_read(irx__kube_entry exec, irx__kube_entry cluster, const char *ca_pem,
                           irx__kube_plugin *plugin)
{
    const char *version = irx__kube_entry_text(exec, "apiVersion");
    const char *mode = irx__kube_entry_text(exec, "interactiveMode");
    const char *path = irx__environment_get("PATH");
    const bool is_beta = strcmp(version, GROUP "v1beta1") == 0;
    plugin->version = is_beta ? GROUP "v1beta1" : GROUP "v1";
    if (strcmp(version, plugin->version) != 0) {
        irx__kube_entry_refuse(exec, "exec needs apiVersion " GROUP "v1 or v1beta1: "
                                     "generate the kubeconfig again with a current tool");
    } else if (strcmp(mode, "Always") == 0) {
        irx__kube_entry_refuse(exec, "exec has interactiveMode: Always, but the plugin gets no "
                                     "terminal. Log in with kubectl, then set IfAvailable");
    } else if (mode[0] ? strcmp(mode, "Never") != 0 && strcmp(mode, "IfAvailable") != 0
                       : !is_beta) {
        irx__kube_entry_refuse(exec, "exec needs interactiveMode: Never or IfAvailable");
    }
    plugin->search_path = strdup(path ? path : "");
    plugin->install_hint = strdup(irx__kube_entry_text(exec, "installHint"));
    irx__kube_entry_need(exec, plugin->search_path && plugin->install_hint);
    read_arguments(exec, &plugin->arguments);
    read_environment(exec, &plugin->environment);
    set_request(exec, cluster, ca_pem, plugin);
}

static void drop_words(irx__kube_words *words)
{
    for (size_t i = 0; i < words->count; i++) {
        free(words->list[i]);
    }
    free(words->list);
}

void irx__kube_plugin_drop(irx__kube_plugin *plugin)
{
    drop_words(&plugin->arguments);
    drop_words(&plugin->environment);
    free(plugin->search_path);
    free(plugin->install_hint);
    *plugin = (irx__kube_plugin){0};
}

/* ---- its output ------------------------------------------------------------------------------ */

yyjson_doc *irx__kube_output_parse(const char *output, size_t length)
{
    yyjson_doc *document = yyjson_read(output, length, 0);
    if (!document) {
        irx_error ignored;
        yyjson_mut_doc *yaml = irx__yaml_read_text(output, length, &ignored);
        document = yyjson_mut_doc_imut_copy(yaml, NULL);
        yyjson_mut_doc_free(yaml);
    }
    return document;
}

/* As in client-go, the kind may be missing, and Go's zero time means that it never expires. */
const char *irx__kube_credential_read(yyjson_val *root, const char *version,
                                      irx__kube_credential *credential)
{
    const irx__span token = irx__kube_text(root, "status token");
    const irx__span kind = irx__kube_text(root, "kind");
    yyjson_val *expiry = yyjson_obj_get(yyjson_obj_get(root, "status"), "expirationTimestamp");
    *credential = (irx__kube_credential){
        .token = token.text,
        .certificate = irx__kube_text(root, "status clientCertificateData").text,
        .key = irx__kube_text(root, "status clientKeyData").text,
        .expires = expiry && !yyjson_is_null(expiry) &&
                   !yyjson_equals_str(expiry, "0001-01-01T00:00:00Z")};
    if (kind.length > 0 ? !irx__span_is(kind, "ExecCredential")
                        : !yyjson_obj_get(root, "apiVersion")) {
        return "did not print an ExecCredential in JSON or YAML";
    }
    if (!irx__span_is(irx__kube_text(root, "apiVersion"), version)) {
        return "printed an apiVersion that differs from the kubeconfig's exec section";
    }
    if (credential->certificate[0] || credential->key[0]) {
        if (!strstr(credential->certificate, "-----BEGIN ") ||
            !strstr(credential->key, "-----BEGIN ")) {
            return "must print both clientCertificateData and clientKeyData, as PEM text";
        }
    } else if (token.length == 0) {
        return "printed neither a token nor a client certificate";
    }
    if (!irx__kube_is_token(token)) {
        return "printed a token that has control characters or is longer than 16 KiB";
    }
    if (credential->expires &&
        !(yyjson_is_str(expiry) &&
          irx__date_read_rfc3339(yyjson_get_str(expiry), &credential->expiry_unix_ms))) {
        return "printed an expirationTimestamp that is not in RFC 3339 format";
    }
    return NULL;
}

bool irx__kube_is_token(irx__span token)
{
    for (size_t i = 0; i < token.length; i++) {
        if ((unsigned char)token.text[i] < ' ' || token.text[i] == 0x7f) {
            return false;
        }
    }
    return token.length < IRX__KUBE_TOKEN_MAX;
}
