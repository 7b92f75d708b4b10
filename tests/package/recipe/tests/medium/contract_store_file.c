/* file: a private file. A copy is another one: it has another inode. */
#include "contract.h"
#include "medium/registry.h"
#include "temp.h"

#include <stdio.h>
#include <stdlib.h>

typedef struct file_store {
    char directory[TEMP_PATH_MAX];
    char url[TEMP_PATH_MAX + 32];
} file_store;

static void *start(void)
{
    file_store *store = malloc(sizeof *store);
    temp_make(store->directory);
    snprintf(store->url, sizeof store->url, "file://%s/elections", store->directory);
    return store;
}

static const char *url(void *store)
{
    return ((file_store *)store)->url;
}

static void come_back(void *store, peer *somebody, bool with_data)
{
    const char *directory = ((file_store *)store)->directory;
    (void)somebody;
    temp_shell("cp --sparse=always '%s/elections' '%s/copy'", directory, directory);
    temp_shell("rm '%s/elections'", directory);
    if (with_data) {
        temp_shell("mv '%s/copy' '%s/elections'", directory, directory);
    }
}

static void stop(void *store)
{
    temp_remove(((file_store *)store)->directory);
    free(store);
}

const store_kind contract_store_file = {"file", &irx__medium_file, start, url, come_back, stop};
