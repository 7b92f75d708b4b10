/* A credential plugin: the `exec` section of a kubeconfig's user, and what that program prints. */
#ifndef IRX_KUBE_PLUGIN_H
#define IRX_KUBE_PLUGIN_H

#include "base/digits.h"
#include "medium/kubernetes/entry.h"

enum { IRX__KUBE_TOKEN_MAX = 16384 };

/* Null-terminated, as execve takes it. */
typedef struct irx__kube_words {
    char **list;
    size_t count;
} irx__kube_words;

/* All zero means that there is none. */
typedef struct irx__kube_plugin {
    irx__kube_words arguments; /* the first is the command */
    irx__kube_words environment;
    char *search_path; /* $PATH, which the section's `env` does not change */
    char *install_hint;
    const char *version; /* static */
} irx__kube_plugin;

/* Fails through the entries. `ca_pem` is the cluster's CA as text or as a path, or null. The
 * environment is copied here, because the application may change it while a plugin starts. */
void irx__kube_plugin_read(irx__kube_entry exec, irx__kube_entry cluster, const char *ca_pem,
                           irx__kube_plugin *plugin);
void irx__kube_plugin_drop(irx__kube_plugin *plugin);

/* The strings belong to the document that they were read from, and are empty if absent. */
typedef struct irx__kube_credential {
    const char *token;
    const char *certificate;
    const char *key;
    bool expires;
    int64_t expiry_unix_ms;
} irx__kube_credential;

/* Parses a plugin's output, which may be JSON or YAML. Null if it is neither. */
yyjson_doc *irx__kube_output_parse(const char *output, size_t length);

/* Reads an ExecCredential of that API version. Returns null, or what the plugin did wrong. */
const char *irx__kube_credential_read(yyjson_val *root, const char *version,
                                      irx__kube_credential *credential);

/* Whether it fits into an Authorization header. */
bool irx__kube_is_token(irx__span token);

#endif
