/* Imitations of hosted Redis services: a private server behind tests/support/hosted_redis.py. */
#include "contract.h"
#include "medium/registry.h"
#include "redis_server.h"
#include "source_dir.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

extern const store_kind contract_store_redis, contract_store_cluster;

typedef struct hosted {
    const store_kind *real;
    redis_server *server;
    FILE *proxy;
    pid_t pid;
    char url[64];
} hosted;

static hosted *start(const store_kind *real, const char *service, const char *scheme)
{
    char command[1024], line[64], *rest;
    hosted *store = calloc(1, sizeof *store);
    assert_non_null(store);
    store->real = real;
    store->server = real->start();
    snprintf(command, sizeof command,
             "exec setpriv --pdeathsig=KILL python3 '%s/tests/support/hosted_redis.py' %d "
             "--service %s",
             INTERREX_SOURCE_DIR, redis_server_port(store->server), service);
    /* NOLINTNEXTLINE(bugprone-command-processor): the test writes the command */
    store->proxy = popen(command, "re");
    assert_non_null(store->proxy);
    assert_non_null(fgets(line, sizeof line, store->proxy));
    snprintf(store->url, sizeof store->url, "%s://127.0.0.1:%ld", scheme, strtol(line, &rest, 10));
    store->pid = (pid_t)strtol(rest, NULL, 10);
    assert_true(store->pid > 1);
    return store;
}

static void *start_cloud(void)
{
    return start(&contract_store_redis, "cloud", "redis");
}

static void *start_serverless(void)
{
    return start(&contract_store_cluster, "serverless", "redis+cluster");
}

static const char *url(void *store)
{
    return ((hosted *)store)->url;
}

static void come_back(void *argument, peer *somebody, bool with_data)
{
    hosted *store = argument;
    store->real->come_back(store->server, somebody, with_data);
}

static void stop(void *argument)
{
    hosted *store = argument;
    kill(store->pid, SIGKILL);
    pclose(store->proxy);
    store->real->stop(store->server);
    free(store);
}

const store_kind contract_store_cloud = {"cloud", &irx__medium_redis, start_cloud,
                                         url,     come_back,          stop};
const store_kind contract_store_serverless = {"serverless", &irx__medium_redis, start_serverless,
                                              url,          come_back,          stop};
