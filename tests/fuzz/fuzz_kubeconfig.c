/* Any bytes are read as a kubeconfig, as a plugin's output and as a service account's token. Nothing
 * is run. */
#include "medium/kubernetes/kubeconfig.h"

#include <assert.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length);

static void read_kubeconfig(const uint8_t *bytes, size_t length)
{
    irx__kube_target target = {0};
    irx__kube_place place = {0};
    irx__kube_cluster cluster = {0};
    irx_error error = {0};
    const int file = memfd_create("kubeconfig", MFD_CLOEXEC);
    const ssize_t written = write(file, bytes, length);
    assert(written == (ssize_t)length);
    snprintf(target.kubeconfig, sizeof target.kubeconfig, "/proc/self/fd/%d", file);
    if (irx__kubeconfig_read(&target, &place, &cluster, &error) != 0) {
        assert(error.code == IRX_ECONFIG && !strchr(error.text, '\n'));
    } else if (cluster.plugin.version) {
        assert(cluster.plugin.arguments.list[0][0]);
        assert(!cluster.plugin.environment.list[cluster.plugin.environment.count]);
    }
    irx__kube_cluster_drop(&cluster);
    close(file);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    char *text = calloc(1, length + 1);
    assert(text);
    if (length > 0) {
        memcpy(text, bytes, length);
    }
    yyjson_doc *output = irx__kube_output_parse(text, length);
    irx__kube_credential credential;
    irx__kube_pod pod = {0};
    read_kubeconfig(bytes, length);
    if (!irx__kube_credential_read(yyjson_doc_get_root(output), "v", &credential)) {
        assert((credential.token[0] || credential.key[0]) && !strpbrk(credential.token, "\r\n"));
    }
    irx__kube_pod_read(text, "shop", &pod);
    yyjson_doc_free(output);
    free(text);
    return 0;
}
