/* Starts and stops real etcd servers. Decides nothing about what is tested. */
#include "etcd_server.h"

#include "source_dir.h"
#include "temp.h"
#include "unprivileged.h"

#include <arpa/inet.h>
#include <errno.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum { EXTRA_MAX = 24, STEP_MS = 10, WAIT_MS = 30000, ATTEMPTS = 20 };

struct etcd_server {
    pid_t pid; /* 0: none */
    int number;
    int port;
    int peer_port;
    int tls_port; /* 0: none */
    int epoch;    /* rises with each restored snapshot */
    char directory[TEMP_PATH_MAX];
    char members[160]; /* of its cluster, as etcd wants them */
    char url[64];
    char tls_url[64];
    char *extra[EXTRA_MAX + 1];
};

static void give_up(const char *what)
{
    fprintf(stderr, "etcd for a test: %s (%s)\n", what, strerror(errno));
    abort();
}

static void pause_ms(long ms)
{
    const struct timespec wait = {ms / 1000, ms % 1000 * 1000000};
    nanosleep(&wait, NULL);
}

/* ---- its process ----------------------------------------------------------------------------- */

static void run(etcd_server *server)
{
    char name[8], token[16], clients[96], peers[48];
    char *argv[29 + EXTRA_MAX];
    char *const own[] = {"etcd",
                         "--name",
                         name,
                         "--data-dir",
                         "data",
                         "--unsafe-no-fsync",
                         "--listen-client-urls",
                         clients,
                         "--advertise-client-urls",
                         clients,
                         "--listen-peer-urls",
                         peers,
                         "--initial-advertise-peer-urls",
                         peers,
                         "--initial-cluster",
                         server->members,
                         "--initial-cluster-token",
                         token};
    char *const with_tls[] = {"--cert-file", "server.pem", "--key-file", "key.pem"};
    /* Alone it elects itself, and need not wait for others. */
    char *const alone[] = {"--heartbeat-interval", "10", "--election-timeout", "100"};
    size_t count = sizeof own / sizeof own[0];

    snprintf(name, sizeof name, "m%d", server->number);
    snprintf(token, sizeof token, "epoch-%d", server->epoch);
    snprintf(peers, sizeof peers, "http://127.0.0.1:%d", server->peer_port);
    snprintf(clients, sizeof clients, "http://127.0.0.1:%d", server->port);
    memcpy(argv, own, sizeof own);
    if (server->tls_port) {
        snprintf(clients, sizeof clients, "http://127.0.0.1:%d,https://127.0.0.1:%d", server->port,
                 server->tls_port);
        memcpy(argv + count, with_tls, sizeof with_tls);
        count += sizeof with_tls / sizeof with_tls[0];
    }
    if (!strchr(server->members, ',')) {
        memcpy(argv + count, alone, sizeof alone);
        count += sizeof alone / sizeof alone[0];
    }
    for (int i = 0; server->extra[i]; i++) {
        argv[count++] = server->extra[i];
    }
    argv[count] = NULL;
    server->pid = fork();
    if (server->pid < 0) {
        give_up("fork");
    }
    if (server->pid == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        if (chdir(server->directory) == 0 && freopen("log", "a", stderr)) {
            dup2(STDERR_FILENO, STDOUT_FILENO);
            execvp(argv[0], argv);
        }
        _exit(127);
    }
}

/* -1 where nobody listens. */
static int dial(const etcd_server *server)
{
    const struct timeval limit = {1, 0};
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons((uint16_t)server->port)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
    if (connect(fd, (struct sockaddr *)&address, sizeof address) != 0) {
        close(fd);
        return -1;
    }
    return fd;
}

/* What comes within a second; empty where nobody answers. */
static void ask(const etcd_server *server, const char *request, char *answer, size_t size)
{
    int fd = dial(server);
    size_t length = 0;
    ssize_t got = fd < 0 ? 0 : send(fd, request, strlen(request), MSG_NOSIGNAL);
    while (got > 0 && length < size - 1) {
        got = recv(fd, answer + length, size - 1 - length, 0);
        length += got > 0 ? (size_t)got : 0;
    }
    answer[length] = '\0';
    if (fd >= 0) {
        close(fd);
    }
}

/* With a leader, and so with most members of its cluster. */
static bool is_healthy(const etcd_server *server)
{
    char answer[1024];
    ask(server, "GET /health HTTP/1.0\r\n\r\n", answer, sizeof answer);
    return strstr(answer, "\"health\":\"true\"");
}

/* It answers only once it has found a leader. */
static bool listens(const etcd_server *server)
{
    int fd = dial(server);
    return fd >= 0 && close(fd) == 0;
}

/* False when it ended without an answer. */
static bool await(etcd_server *server, bool (*look)(const etcd_server *server))
{
    for (int waited = 0; !look(server); waited += STEP_MS) {
        if (waitpid(server->pid, NULL, WNOHANG) == server->pid) {
            server->pid = 0;
            return false;
        }
        if (waited > WAIT_MS) {
            give_up("it does not answer");
        }
        pause_ms(STEP_MS);
    }
    return true;
}

void etcd_server_signal(etcd_server *server, int signal)
{
    if (kill(server->pid, signal) != 0) {
        give_up("kill");
    }
    /* Its other threads go on serving until one of them gets a core and takes the signal. */
    siginfo_t info;
    while (signal == SIGSTOP &&
           waitid(P_PID, (id_t)server->pid, &info, WSTOPPED | WEXITED | WNOWAIT) < 0 &&
           errno == EINTR) {
    }
}

static void end(etcd_server *server, int signal)
{
    if (server->pid == 0) {
        return;
    }
    etcd_server_signal(server, signal);
    while (waitpid(server->pid, NULL, 0) < 0 && errno == EINTR) {
    }
    server->pid = 0;
}

void etcd_server_kill(etcd_server *server)
{
    end(server, SIGKILL);
}

void etcd_server_shutdown(etcd_server *server)
{
    end(server, SIGTERM);
}

void etcd_server_restart(etcd_server *server, bool wait)
{
    for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
        run(server);
        if (await(server, wait ? is_healthy : listens)) {
            return;
        }
        pause_ms(500); /* somebody's connection happens to have its port */
    }
    give_up("it does not start again");
}

void etcd_server_restart_empty(etcd_server *server)
{
    temp_shell("rm -rf '%s/data'", server->directory);
    etcd_server_restart(server, true);
}

/* ---- the first start ------------------------------------------------------------------------- */

static etcd_server *create(int number, const char *const extra[])
{
    etcd_server *server = calloc(1, sizeof *server);
    if (!server) {
        give_up("out of memory");
    }
    temp_make(server->directory);
    server->number = number;
    for (int i = 0; extra && extra[i] && i < EXTRA_MAX; i++) {
        server->extra[i] = strdup(extra[i]);
    }
    return server;
}

static void choose_ports(etcd_server *const servers[], int count, bool with_tls)
{
    char members[sizeof servers[0]->members] = "";
    for (int i = 0; i < count; i++) {
        etcd_server *server = servers[i];
        size_t used = strlen(members);
        server->port = unprivileged_free_port();
        server->peer_port = unprivileged_free_port();
        server->tls_port = with_tls ? unprivileged_free_port() : 0;
        snprintf(server->url, sizeof server->url, "etcd://127.0.0.1:%d", server->port);
        snprintf(server->tls_url, sizeof server->tls_url, "etcds://127.0.0.1:%d", server->tls_port);
        snprintf(members + used, sizeof members - used, "%sm%d=http://127.0.0.1:%d",
                 i > 0 ? "," : "", i, server->peer_port);
    }
    for (int i = 0; i < count; i++) {
        strcpy(servers[i]->members, members);
    }
}

static void start(etcd_server *const servers[], int count, bool with_tls)
{
    for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
        int ready = 0;
        choose_ports(servers, count, with_tls);
        for (int i = 0; i < count; i++) {
            run(servers[i]);
        }
        while (ready < count && await(servers[ready], is_healthy)) {
            ready++;
        }
        if (ready == count) {
            return;
        }
        for (int i = 0; i < count; i++) { /* somebody else took a port meanwhile */
            etcd_server_kill(servers[i]);
            temp_shell("rm -rf '%s/data'", servers[i]->directory);
        }
    }
    give_up("it does not start; is the package etcd-server installed?");
}

etcd_server *etcd_server_start(const char *const extra[])
{
    etcd_server *server = create(0, extra);
    start(&server, 1, false);
    return server;
}

etcd_server *etcd_server_start_tls(const char *const extra[])
{
    etcd_server *server = create(0, extra);
    temp_shell("%s/tests/support/certificates %s", INTERREX_SOURCE_DIR, server->directory);
    start(&server, 1, true);
    return server;
}

void etcd_server_start_members(etcd_server *members[], int count)
{
    for (int i = 0; i < count; i++) {
        members[i] = create(i, NULL);
    }
    start(members, count, false);
}

bool etcd_server_leads(const etcd_server *server)
{
    char answer[1024];
    unsigned long long self = 0, leader = 0;
    if (server->pid == 0) {
        return false;
    }
    ask(server, "POST /v3/maintenance/status HTTP/1.0\r\nContent-Length: 2\r\n\r\n{}", answer,
        sizeof answer);
    const char *member = strstr(answer, "\"member_id\":\""),
               *named = strstr(answer, "\"leader\":\"");
    return member && named && sscanf(member, "\"member_id\":\"%llu", &self) == 1 &&
           sscanf(named, "\"leader\":\"%llu", &leader) == 1 && self == leader;
}

void etcd_server_stop(etcd_server *server)
{
    if (!server) {
        return;
    }
    etcd_server_kill(server);
    temp_remove(server->directory);
    for (int i = 0; i < EXTRA_MAX; i++) {
        free(server->extra[i]);
    }
    free(server);
}

const char *etcd_server_directory(const etcd_server *server)
{
    return server->directory;
}

const char *etcd_server_url(const etcd_server *server)
{
    return server->url;
}

const char *etcd_server_tls_url(const etcd_server *server)
{
    return server->tls_url;
}

/* ---- snapshots ------------------------------------------------------------------------------- */

void etcd_server_save(etcd_server *server)
{
    temp_shell(
        "cd '%s' && etcdctl --endpoints=127.0.0.1:%d --user=root:secret snapshot save snapshot "
        ">>log 2>&1",
        server->directory, server->port);
}

void etcd_server_restore(etcd_server *server)
{
    server->epoch++;
    etcd_server_restore_as_it_was(server);
}

/* From 3.6 on only etcdutl restores, which 3.4 does not have. */
void etcd_server_restore_as_it_was(etcd_server *server)
{
    etcd_server_kill(server);
    temp_shell("cd '%s' && rm -rf data && $(command -v etcdutl || echo etcdctl) "
               "snapshot restore snapshot --data-dir data --name m0 "
               "--initial-cluster %s --initial-advertise-peer-urls http://127.0.0.1:%d "
               "--initial-cluster-token epoch-%d >>log 2>&1",
               server->directory, server->members, server->peer_port, server->epoch);
    etcd_server_restart(server, true);
}
