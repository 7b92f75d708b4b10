/* When the credential that a plugin printed expires. */
#include "cmocka_all.h"
#include "medium/kubernetes/plugin.h"

#include <stdio.h>
#include <string.h>

static bool expires(const char *timestamp)
{
    char output[128];
    irx__kube_credential credential;
    snprintf(output, sizeof output, "apiVersion: v\nstatus: {token: t, expirationTimestamp: %s}",
             timestamp);
    yyjson_doc *document = irx__kube_output_parse(output, strlen(output));
    assert_null(irx__kube_credential_read(yyjson_doc_get_root(document), "v", &credential));
    yyjson_doc_free(document);
    return credential.expires;
}

static void the_zero_time_of_go_means_never(void **state)
{
    (void)state;
    assert_false(expires("'0001-01-01T00:00:00Z'"));
    assert_false(expires("null"));
    assert_true(expires("1970-01-01T00:00:00Z"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_zero_time_of_go_means_never)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
