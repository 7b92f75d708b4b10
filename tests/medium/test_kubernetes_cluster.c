/* From a URL, the environment and files to an API server's address and credentials. No server is
 * asked. */
#include "cmocka_all.h"
#include "medium/kubernetes/cluster.h"
#include "medium/registry.h"
#include "runtime/options.h"
#include "temp.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CONTEXT "current-context: x\ncontexts: [{name: x, context: {cluster: c, user: u}}]\n"
#define CLUSTER(fields) "clusters: [{name: c, cluster: {" fields "}}]\n"
#define USER(fields) "users: [{name: u, user: {" fields "}}]\n"
#define SERVER "server: 'https://api'"

static char directory[TEMP_PATH_MAX];
static irx__kube_cluster cluster;
static irx_error error;

static void put(const char *path, const char *text)
{
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fputs(text, file);
    fclose(file);
}

static int find(const char *text)
{
    irx_url url;
    irx__kube_cluster_drop(&cluster);
    const int failed = irx__medium_read_url(text, &url, NULL, &error);
    return failed ? failed : irx__kube_cluster_read(&url, NULL, &cluster, &error);
}

static void must_find(const char *url, const char *authority, const char *namespace_name)
{
    assert_string_equal(find(url) ? error.text : cluster.authority, authority);
    assert_string_equal(cluster.namespace_name, namespace_name);
}

static void must_refuse(const char *url, const char *words)
{
    assert_int_equal(find(url), IRX_ECONFIG);
    if (!strstr(error.text, words) || strstr(error.text, "hunter2")) {
        fail_msg("%s: %s", url, error.text);
    }
}

static int enter(void **state)
{
    (void)state;
    temp_make(directory);
    temp_shell("mkdir %s/.kube", directory);
    setenv("HOME", directory, 1);
    unsetenv("KUBECONFIG");
    unsetenv("KUBERNETES_SERVICE_HOST");
    return chdir(directory);
}

static int leave(void **state)
{
    (void)state;
    const int failed = chdir("/");
    irx__kube_cluster_drop(&cluster);
    temp_remove(directory);
    return failed;
}

static void a_service_account(void **state)
{
    (void)state;
    setenv("KUBERNETES_SERVICE_HOST", "fd00::1", 1);
    setenv("KUBERNETES_SERVICE_PORT", "6443", 1);
    must_refuse("kubernetes:?account=.", "automountServiceAccountToken");
    put("namespace", "shop");
    must_refuse("kubernetes:?account=.", "no token in ./token");
    put("token", "first\n");
    must_find("kubernetes://other?account=.", "[fd00::1]:6443", "other");
    must_find("kubernetes:?account=.", "[fd00::1]:6443", "shop");
    assert_string_equal(irx__kube_token(&cluster), "first");
    put("token", "second");
    assert_string_equal(irx__kube_token(&cluster), "second");
    put("token", "");
    assert_string_equal(irx__kube_token(&cluster), "second");
}

static void the_first_file_that_has_a_name_defines_it(void **state)
{
    (void)state;
    put(".kube/config", CONTEXT CLUSTER(SERVER) USER("exec: null, client-key: keys/mine"));
    must_find("kubernetes:", "api", "default");
    assert_int_equal(cluster.server.port, 443);
    assert_true(cluster.access.tls && cluster.access.tls_verify);
    put("json",
        "{\"clusters\":[{\"name\":\"c\",\"cluster\":{\"server\":\"https://gate:1/c/7/\","
        "\"insecure-skip-tls-verify\":true}}],"
        "\"contexts\":[{\"name\":\"y\",\"context\":{\"cluster\":\"c\",\"namespace\":\"n\"}}]}");
    setenv("KUBECONFIG", "missing::json:.kube/config", 1);
    setenv("KUBERNETES_SERVICE_HOST", "10.0.0.1", 1);
    must_find("kubernetes:", "gate:1", "default");
    assert_string_equal(cluster.prefix, "/c/7");
    assert_false(cluster.access.tls_verify);
    assert_string_equal(irx__shared_text_read(cluster.access.tls_key), ".kube/keys/mine");
    must_find("kubernetes:?context=y", "gate:1", "n");
    must_find("kubernetes:?kubeconfig=.kube/config", "api", "default");
}

static void kubeconfigs_that_will_not_do(void **state)
{
    static const char *const cases[][2] = {
        {"", "no current-context"},
        {"a: 1\nb: ]hunter2", "line 2"},
        {"current-context: x\ncontexts: []", "no context \"x\""},
        {"current-context: x\ncontexts: 7", "contexts must be a list"},
        {CONTEXT, "no cluster \"c\""},
        {CONTEXT CLUSTER(SERVER), "no user \"u\""},
        {CONTEXT CLUSTER("") USER(""), "must be https://"},
        {CONTEXT CLUSTER("server: 'https://me:hunter2@api'") USER(""), "must be https://"},
        {CONTEXT CLUSTER(SERVER ", proxy-url: p") USER(""), "\"proxy-url\" is not supported"},
        {CONTEXT CLUSTER(SERVER) USER("auth-provider: {name: gcp}"), "kubectl proxy"},
        {CONTEXT CLUSTER(SERVER) USER("client-key-data: hunter2"), "PEM in base64"},
    };
    (void)state;
    must_refuse("kubernetes:", "there is no kubeconfig");
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        put(".kube/config", cases[i][0]);
        must_refuse("kubernetes:", cases[i][1]);
    }
}

static void urls_that_will_not_do(void **state)
{
    (void)state;
    must_refuse("kubernetes:shop", "//");
    must_refuse("kubernetes://10.0.0.1:6443", "?server=");
    must_refuse("kubernetes://shop/billing", "name option");
    must_refuse("kubernetes:?server=https://me:hunter2%40api", "must be https://");
    must_refuse("kubernetes:?namespace=shop", "kubernetes://NAMESPACE");
    must_refuse("kubernetes:?token=hunter2", "token");
    must_refuse("kubernetes:?server=https://api&context=x", "either");
    must_refuse("kubernetes:?server=https://api/a%20b", "must be https://");
    must_refuse("kubernetes:?account=.", "needs server");
}

static void its_pace_is_its_own(void **state)
{
    irx_options *options = irx_options_new();
    irx_engine_options made;
    (void)state;
    irx_options_set(options, "name", "billing");
    assert_int_equal(irx__options_resolve(&options->settings, &irx__medium_kubernetes, &made, NULL),
                     0);
    assert_int_equal(made.heartbeat_ns, 2000000000);
    assert_int_equal(made.timeout_ns, 10000000000);
    irx_options_set(options, "timeout_ms", "3000");
    assert_int_equal(irx__options_resolve(&options->settings, &irx__medium_kubernetes, &made, NULL),
                     0);
    assert_int_equal(made.heartbeat_ns, 600000000);
    irx_options_free(options);
}

#define T(test) cmocka_unit_test_setup_teardown(test, enter, leave)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(a_service_account),
        T(the_first_file_that_has_a_name_defines_it),
        T(kubeconfigs_that_will_not_do),
        T(urls_that_will_not_do),
        T(its_pace_is_its_own),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
