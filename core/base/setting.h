/* Settings as environment variables, .env files and mounted secrets deliver them. Pure. */
#ifndef IRX_SETTING_H
#define IRX_SETTING_H

#include "base/digits.h"

/* A URL, number, boolean, word or path without the whitespace, byte order mark and one pair of quotes
 * around it. */
irx__span irx__setting_value(const char *text);

/* A name or password without the line breaks around it. Spaces and quotes may belong to it. */
irx__span irx__setting_line(const char *text);

/* What looks unintended about a name or password, such as "is enclosed in quotes"; else null. */
const char *irx__setting_oddity(irx__span text);

/* The same about the password in a URL. */
const char *irx__setting_password_oddity(const char *url);

/* What an env file has done to a value that irx__setting_value can't undo; else null. */
const char *irx__setting_damage(const char *value);

#endif
