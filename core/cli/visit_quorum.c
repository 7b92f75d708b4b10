/* Lists the elections of redis+quorum://, one server after another. */
#include "cli/names.h"
#include "medium/redis/several.h"

/* Any majority of the servers knows every election that has had a leader. */
bool cli_list_redis_quorum(cli_names *all, const irx__settings *settings, const irx_url *url)
{
    irx__part parts[IRX_MAJORITY_SERVERS_MAX];
    const int count = irx__redis_split_url(url, parts);
    int reached = 0;
    for (int i = 0; i < count && 2 * reached <= count; i++) {
        reached += cli_list_redis(all, settings, &parts[i].url);
    }
    return 2 * reached > count;
}
