/* What the command concludes from a URL before it opens an election there. Only cli_read_url
 * reports a fault of the URL: elsewhere opening does that. */
#include "base/digits.h"
#include "base/setting.h"
#include "cli/backends.h"
#include "medium/registry.h"
#include "runtime/options.h"

#include <stdlib.h>
#include <string.h>

const char *cli_url(const cli_arguments *arguments)
{
    const char *url = irx__choose_url(arguments->given[CLI_URL], NULL);
    return url ? url : "";
}

bool cli_read_url(const cli_arguments *arguments, irx_url *url, const irx_medium_class **class)
{
    irx_error error;
    if (irx__medium_read_url(cli_url(arguments), url, class, &error) != 0 ||
        irx__options_check_url(&arguments->options->settings, url, &error) != 0) {
        cli_say_error(&error);
        return false;
    }
    return true;
}

static const irx_medium_class *class_of(const cli_arguments *arguments, irx_url *url)
{
    const irx_medium_class *class;
    irx_error error;
    return irx__medium_read_url(cli_url(arguments), url, &class, &error) == 0 ? class : NULL;
}

bool cli_has_long_lease(const cli_arguments *arguments)
{
    irx_url url;
    const irx_medium_class *class = class_of(arguments, &url);
    return class && (class->timeout_ms > 0 ||
                     irx__profile_of(&arguments->options->settings, class) == IRX__PROFILE_STEADY);
}

bool cli_is_unhurried(const cli_arguments *arguments)
{
    irx_url url;
    const irx_medium_class *class = class_of(arguments, &url);
    return class && class->timeout_ms > 0;
}

int64_t cli_grace_ns(const cli_arguments *arguments, int code)
{
    irx_url url;
    int64_t grace_ns = 0;
    if ((code == IRX_EUNREACHABLE || code == IRX_EUNAVAILABLE) && class_of(arguments, &url)) {
        for (const char *at = url.shown; *at && *at != '?'; at++) {
            grace_ns += *at == ',' ? IRX_CONNECT_LIMIT_NS : 0;
        }
    }
    return grace_ns;
}

char *cli_url_of_guest(const cli_arguments *arguments)
{
    irx_url url;
    const cli_backend *backend = cli_backend_of(class_of(arguments, &url));
    const irx__span given = irx__setting_value(cli_url(arguments));
    char *guest = backend->make_guest ? calloc(given.length + 1, 1) : NULL;
    if (guest) {
        memcpy(guest, given.text, given.length);
        backend->make_guest(guest);
    }
    return guest;
}
