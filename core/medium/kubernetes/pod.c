/* Finds the pod in the claims of its token, which needs neither a permission nor the downward API. It
 * must never name an owner in another namespace: the garbage collector would take that for deleted. */
#include "medium/kubernetes/pod.h"

#include "base/base64.h"

/* The middle part of a JSON Web Token is base64url without padding. Null if this is none. */
static yyjson_doc *read_claims(const char *token)
{
    const char *dot = strchr(token, '.');
    const size_t count = dot ? strcspn(dot + 1, ".") : 0, padded = (count + 3) / 4 * 4;
    char *letters = count > 0 ? calloc(2, padded + 1) : NULL;
    size_t length;
    if (!letters) {
        return NULL;
    }
    memset(letters, '=', padded);
    for (size_t i = 0; i < count; i++) {
        letters[i] = (char)(dot[1 + i] == '-' ? '+' : dot[1 + i] == '_' ? '/' : dot[1 + i]);
    }
    char *json = letters + padded + 1;
    yyjson_doc *claims =
        irx__base64_decode(letters, json, padded, &length) ? yyjson_read(json, length, 0) : NULL;
    free(letters);
    return claims;
}

void irx__kube_pod_read(const char *token, const char *namespace_name, irx__kube_pod *pod)
{
    yyjson_doc *claims = read_claims(token);
    yyjson_val *bound = yyjson_obj_get(yyjson_doc_get_root(claims), "kubernetes.io");
    const irx__span name = irx__kube_text(bound, "pod name");
    const irx__span uid = irx__kube_text(bound, "pod uid");
    if (irx__span_is(irx__kube_text(bound, "namespace"), namespace_name) &&
        name.length < sizeof pod->name && uid.length < sizeof pod->uid) {
        memcpy(pod->name, name.text, name.length + 1);
        memcpy(pod->uid, uid.text, uid.length + 1);
    }
    yyjson_doc_free(claims);
}
