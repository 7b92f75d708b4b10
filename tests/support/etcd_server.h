/* An etcd of a test's own: free ports, a private directory, stopped by its process id. */
#ifndef ETCD_SERVER_H
#define ETCD_SERVER_H

#include <stdbool.h>

typedef struct etcd_server etcd_server;

/* Starts one and waits until it answers. `extra` are further arguments, ended by null; may be null;
 * files in them are in its directory. It dies with the test. Any failure ends the test program: there
 * is nothing to test then. */
etcd_server *etcd_server_start(const char *const extra[]);

/* One that listens with TLS as well: it shows server.pem of tests/support/certificates, all of which
 * are in its directory. */
etcd_server *etcd_server_start_tls(const char *const extra[]);

const char *etcd_server_directory(const etcd_server *server);
const char *etcd_server_url(const etcd_server *server);     /* etcd://127.0.0.1:port */
const char *etcd_server_tls_url(const etcd_server *server); /* etcds://127.0.0.1:port */

/* What etcdctl says to this command, its errors included, valid until the next call. */
const char *etcd_server_say(const etcd_server *server, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* From now on it asks who is there: root:secret, who may do everything, or plain:secret, who has the
 * keys that begin with `prefix`. */
void etcd_server_add_users(const etcd_server *server, const char *prefix);

void etcd_server_signal(etcd_server *server, int signal); /* SIGSTOP, SIGCONT */
void etcd_server_kill(etcd_server *server);               /* SIGKILL, and waits for its end */
void etcd_server_shutdown(etcd_server *server);           /* SIGTERM, and waits for its end */

/* On the same ports, after one of the two, with its data. With `wait` false it only listens: before it
 * has found a leader, which takes most members of its cluster, it answers nobody. */
void etcd_server_restart(etcd_server *server, bool wait);
/* Likewise, and empty: etcd gives it the cluster_id that it had. Not for a member of a cluster. */
void etcd_server_restart_empty(etcd_server *server);

/* Takes a snapshot, in the place of the one before. */
void etcd_server_save(etcd_server *server);
/* Kills it and starts it from the snapshot, as an operator does: what came later is forgotten, and it
 * has another cluster_id. Not for a member of a cluster. */
void etcd_server_restore(etcd_server *server);
/* Likewise, with the cluster_id that it had. */
void etcd_server_restore_as_it_was(etcd_server *server);

/* Ends it and removes its directory. Null is fine. */
void etcd_server_stop(etcd_server *server);

/* Starts this many members of one cluster. */
void etcd_server_start_members(etcd_server *members[], int count);
/* Whether it takes itself for the leader of its cluster. One that is frozen does not. */
bool etcd_server_leads(const etcd_server *server);

#endif
