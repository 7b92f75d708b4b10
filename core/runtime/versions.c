/* Names the versions of what this library is made of. Decides nothing, and loads nothing to know it. */
#include "interrex.h"
#include "medium/postgres/libpq/library.h"
#include "medium/server/openssl.h"

#include <ev.h>
#include <hiredis/hiredis.h>
#include <libyaml/yaml.h>
#include <llhttp/llhttp.h>
#include <stdio.h>
#include <string.h>
#include <yyjson/yyjson.h>

#define TEXT_OF(number) #number
#define TEXT(number) TEXT_OF(number)

const char *irx_component_version(const char *name)
{
    if (strcmp(name, "hiredis") == 0) {
        return TEXT(HIREDIS_MAJOR) "." TEXT(HIREDIS_MINOR) "." TEXT(HIREDIS_PATCH);
    }
    if (strcmp(name, "libev") == 0) {
        return TEXT(EV_VERSION_MAJOR) "." TEXT(EV_VERSION_MINOR);
    }
    if (strcmp(name, "llhttp") == 0) {
        return TEXT(LLHTTP_VERSION_MAJOR) "." TEXT(LLHTTP_VERSION_MINOR) "." TEXT(
            LLHTTP_VERSION_PATCH);
    }
    if (strcmp(name, "yyjson") == 0) {
        return YYJSON_VERSION_STRING;
    }
    if (strcmp(name, "libyaml") == 0) {
        return yaml_get_version_string();
    }
    if (strcmp(name, "openssl") == 0) {
        return irx__openssl_version();
    }
    return strcmp(name, "libpq") == 0 ? irx__libpq_version() : NULL;
}
