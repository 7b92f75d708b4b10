/* What the command asks of a server that doctor_open has opened, and the library never asks. Each question
 * runs the loop until it is answered; false: no answer came, and none will. Answers are valid during `take`
 * only. */
#ifndef IRX_CLI_VISITS_H
#define IRX_CLI_VISITS_H

#include "cli/doctor/doctor.h"
#include "medium/etcd/answer.h"
#include "medium/postgres/libpq/connection.h"

struct redisReply;

/* `words` end with a null. */
bool cli_ask_redis(doctor *d, irx_medium *medium, const char *const words[],
                   void (*take)(void *to, const struct redisReply *reply), void *to);

/* `body` is JSON, and freed here. */
bool cli_ask_etcd(doctor *d, irx_medium *medium, const char *path, char *body,
                  void (*take)(void *to, const irx__etcd_answer *answer), void *to);

/* A connection to PostgreSQL beside the medium's own. */
typedef struct cli_session {
    doctor *doctor;
    irx__pg_connection connection;
    bool open;
    bool answered;
    void (*take)(void *to, const irx__pg_rows *rows);
    void *to;
} cli_session;

bool cli_session_open(cli_session *session, doctor *d, irx_medium *medium);
/* A statement with one parameter, or without (null); `take` gets null where it was refused. */
bool cli_session_ask(cli_session *session, const char *text, const char *value,
                     void (*take)(void *to, const irx__pg_rows *rows), void *to);
void cli_session_close(cli_session *session);

#endif
