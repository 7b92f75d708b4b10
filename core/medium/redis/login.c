/* Who we are to the server: said first on every connection, and anew where the application logs in
 * while one is open. Decides which connections hear of that, and what a refusal costs. It must never
 * show a credential. */
#include "medium/redis/error.h"
#include "medium/redis/internal.h"
#include "medium/redis/target.h"

/* A greeting can't go on without it. Later the server keeps whom it knows, for as long as that one
 * may stay. */
static bool answered(void *owner, irx__redis_request *request, const redisReply *reply)
{
    irx_medium *medium = owner;
    irx_channel channel = ((irx__redis_question *)request)->channel;
    const irx_sink *sink = &medium->server.config.sink;
    irx__redis_meaning meaning;
    irx_error why;

    if (reply->type != REDIS_REPLY_ERROR) {
        return false;
    }
    if (medium->connections[channel].stream.state != IRX_STREAM_READY) {
        irx__redis_refused(medium, channel, reply);
    } else {
        irx__redis_explain(reply, medium->server.config.url->shown, &meaning, &why);
        sink->warning(sink->owner, &why);
    }
    return false;
}

static bool heard_of_resp3(void *owner, irx__redis_request *request, const redisReply *reply)
{
    irx_medium *medium = owner;
    (void)request;
    medium->hears_logins = reply->type != REDIS_REPLY_ERROR;
    return false;
}

static const irx__login *login_of(const irx_medium *medium)
{
    static const irx__login nobody = {0};
    return medium->server.config.login ? medium->server.config.login : &nobody;
}

void irx__redis_say_who(irx_medium *medium, irx_channel channel)
{
    const irx__url_server *server = &irx__redis_target_of(medium->server.config.url)->server;
    const irx__login *login = login_of(medium);
    const char *user = login->username ? irx__shared_text_read(login->username) : server->user;
    const char *password =
        login->count > 0 ? irx__shared_text_read(login->password) : server->password;

    medium->logins[channel] = login->count;
    if (user[0] != '\0') {
        irx__redis_ask(medium, channel, (const char *const[]){"AUTH", user, password, NULL},
                       answered, 0);
    } else if (password[0] != '\0') {
        irx__redis_ask(medium, channel, (const char *const[]){"AUTH", password, NULL}, answered, 0);
    }
}

/* In RESP2 a subscriber may say nothing but that it subscribes. */
void irx__redis_expect_logins(irx_medium *medium)
{
    medium->hears_logins = false;
    if (login_of(medium)->count > 0) { /* else there is the URL's alone */
        irx__redis_ask(medium, IRX_CHANNEL_PRESENCE, (const char *const[]){"HELLO", "3", NULL},
                       heard_of_resp3, 0);
    }
}

void irx__redis_log_in(irx_medium *medium)
{
    for (int channel = 0; channel < 2; channel++) {
        if (medium->connections[channel].stream.state == IRX_STREAM_READY &&
            medium->logins[channel] != login_of(medium)->count &&
            (channel == IRX_CHANNEL_COMMAND || medium->hears_logins)) {
            irx__redis_say_who(medium, (irx_channel)channel);
        }
    }
}
