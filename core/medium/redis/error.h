/* What Redis refuses, in our words. One table. */
#ifndef IRX_REDIS_ERROR_H
#define IRX_REDIS_ERROR_H

#include "interrex_types.h"

#include <hiredis/hiredis.h>

/* What an error reply means for what was asked. */
typedef enum irx__redis_meaning {
    IRX_REDIS_UNCLEAR,  /* it may have been applied */
    IRX_REDIS_REFUSED,  /* surely nothing was */
    IRX_REDIS_MISPLACED /* surely nothing was, for what the server is: it is a replica */
} irx__redis_meaning;

/* Reads an error reply: fills *error and *meaning, and returns the error's code. */
int irx__redis_explain(const redisReply *reply, const char *shown_url, irx__redis_meaning *meaning,
                       irx_error *error);

bool irx__redis_is_noscript(const redisReply *reply);
bool irx__redis_is_noperm(const redisReply *reply);

#endif
