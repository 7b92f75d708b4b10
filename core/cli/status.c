/* `interrex status`: who leads an election, or who owns which partitions of a group. It never joins. */
#include "base/json.h"
#include "cli/cli.h"
#include "features/groups/ownership.h"
#include "os/clock.h"
#include "os/libc.h"
#include "runtime/state.h"
#include "runtime/succession.h"

#include <inttypes.h>
#include <string.h>
#include <time.h>

enum { LOOK_MS = 10, LABEL_LIMIT_MS = 1500 };

typedef struct view {
    irx_election *election;
    irx_status status;
    irx_member_info *members;
    size_t count;
    irx__ownership ownership;
    irx_succession succession; /* term 0: unknown */
} view;

static const char *plural(size_t count)
{
    return count == 1 ? "" : "s";
}

/* The keys after `guarantee` appear only where they apply. */
static void print_json(const view *v)
{
    fputs("{\"leader\":", stdout);
    irx__state_leader(stdout, &v->status.leader);
    cli_print(stdout, ",\"memberCount\":%zu,\"guarantee\":\"%s\"", v->count,
              irx_guarantee_text(v->status.guarantee));
    if (v->succession.leader.term != 0) {
        fputs(",\"succession\":", stdout);
        irx__succession_print(stdout, &v->succession);
    }
    size_t listed = 0;
    for (size_t i = 0; i < v->count; i++) {
        const int32_t priority = irx__state_priority(v->election, v->members[i].session);
        if (priority != 0) {
            fputs(listed++ == 0 ? ",\"priorities\":[" : ",", stdout);
            irx__state_member(stdout, &v->members[i], priority);
        }
    }
    fputs(listed > 0 ? "]" : "", stdout);
    if (v->ownership.count > 0) {
        fputs(",\"partitions\":", stdout);
        irx__ownership_print(stdout, &v->ownership, SIZE_MAX);
    }
    puts("}");
}

static void print_succession(const irx_succession *succession)
{
    char since[32];
    const time_t since_s = (time_t)(succession->since_ms / 1000);
    struct tm local;
    strftime(since, sizeof since, "%FT%T%z", localtime_r(&since_s, &local));
    cli_print(stdout, "since %s, when it %s\n", since, succession->text);
}

static void print_election(const view *v)
{
    const irx_leader *leader = &v->status.leader;
    if (irx_id_none(leader->session)) {
        cli_print(stdout, "no leader, %zu member%s\n", v->count, plural(v->count));
    } else {
        cli_print(stdout, "%s leads, term %" PRIu64 ", %zu member%s\n", leader->label, leader->term,
                  v->count, plural(v->count));
    }
    if (v->succession.leader.term != 0) {
        print_succession(&v->succession);
    }
    for (size_t i = 0; i < v->count; i++) {
        const int32_t priority = irx__state_priority(v->election, v->members[i].session);
        if (priority != 0) {
            cli_print(stdout, "%s\tpriority %" PRId32 "\n", v->members[i].label, priority);
        }
    }
}

static void print_set(const irx__ownership *o, const irx__set *set)
{
    char text[IRX_NAME_MAX + 1];
    const char *separator = ": ";
    for (size_t at = 0; irx__ownership_next(o, set, &at, text); separator = ", ") {
        cli_print(stdout, "%s%s", separator, text);
    }
    fputc('\n', stdout);
}

static void print_group(const view *v)
{
    const irx__ownership *o = &v->ownership;
    cli_print(stdout, "%zu partition%s, %zu member%s, %zu unowned", o->count, plural(o->count),
              v->count, plural(v->count), irx__set_size(&o->unowned, o->count));
    print_set(o, &o->unowned);
    if (irx__set_size(&o->unworked, o->count) > 0) {
        cli_print(stdout, "%zu without work", irx__set_size(&o->unworked, o->count));
        print_set(o, &o->unworked);
    }
    for (size_t i = 0; i < o->owner_count; i++) {
        const irx__owner *owner = &o->owners[i];
        cli_print(stdout, "%s\tweight %" PRIu32 "\t", owner->member->label, owner->card.weight);
        cli_print(stdout, "owns %zu", irx__set_size(&owner->card.leads, o->count));
        print_set(o, &owner->card.leads);
        if (irx__set_size(&owner->card.declines, o->count) > 0) {
            cli_print(stdout, "%s\tfailed at %zu", owner->member->label,
                      irx__set_size(&owner->card.declines, o->count));
            print_set(o, &owner->card.declines);
        }
        if (owner->card.keys.are_known) {
            cli_print(stdout, "%s\tkeys: %" PRIu32 " running, %" PRIu32 " failing\n",
                      owner->member->label, owner->card.keys.running, owner->card.keys.failing);
        }
    }
    if (irx_id_none(v->status.leader.session)) {
        puts("no eligible member was seen alive: this is the last stored state");
    }
}

static void print_owner_json(const irx__ownership *o, size_t partition,
                             const irx_member_info *owner)
{
    fputs("{\"partition\":", stdout);
    if (o->names) {
        irx__json_text(stdout, o->names[partition], strlen(o->names[partition]));
    } else {
        cli_print(stdout, "%zu", partition);
    }
    if (!owner) {
        puts(",\"owner\":null}");
        return;
    }
    char id[33];
    irx_id_print(owner->session, id);
    cli_print(stdout, ",\"owner\":{\"id\":\"%s\",\"label\":", id);
    irx__json_text(stdout, owner->label, strlen(owner->label));
    puts("}}");
}

/* Rows are the last stored state unless a member was seen alive. */
static int print_owner(const view *v, const char *key, bool as_json)
{
    const irx__ownership *o = &v->ownership;
    if (o->count == 0) {
        cli_say(v->count == 0
                    ? "no member is running, so no key has an owner"
                    : "--key needs a group of partitions, but this is an ordinary election");
        return v->count == 0 ? CLI_NOT_SO : CLI_USAGE;
    }
    const size_t partition = irx_partition_of(key, strlen(key), o->count);
    irx_member_info *owner = NULL;
    if (!irx_id_none(v->status.leader.session)) {
        (void)irx_election_owner(v->election, key, strlen(key), &owner);
    }
    char number[24];
    snprintf(number, sizeof number, "%zu", partition);
    if (as_json) {
        print_owner_json(o, partition, owner);
    } else {
        cli_print(stdout, "%s owns the key, in partition %s\n", owner ? owner->label : "no member",
                  o->names ? o->names[partition] : number);
    }
    const int status = owner ? CLI_DONE : CLI_NOT_SO;
    irx_members_free(owner);
    return status;
}

/* The predecessor's label may have to come from the leader. Without it, its id is shown. */
static void read_succession(view *v)
{
    const int64_t until_ns = irx__clock_boot_ns() + INT64_C(1000000) * LABEL_LIMIT_MS;
    while (irx_election_succession(v->election, v->status.leader.term, &v->succession) == 0 &&
           irx__succession_awaits_label(v->election, &v->succession) &&
           irx__clock_boot_ns() < until_ns) {
        irx_event *event;
        if (irx_election_next_event(v->election, &event, LOOK_MS) == 0) {
            irx_event_free(event);
        }
    }
}

int cli_status(cli_arguments *arguments)
{
    int exit_status;
    view v = {.election = cli_look(arguments, &exit_status)};
    if (!v.election) {
        return exit_status;
    }
    cli_look_again(v.election, &v.status);
    read_succession(&v);
    if (irx_election_members(v.election, &v.members, &v.count) != 0 ||
        irx__ownership_read(&v.ownership, v.election, v.members, v.count) != 0) {
        exit_status = CLI_INTERNAL;
    } else if (arguments->given[CLI_KEY]) {
        exit_status = print_owner(&v, arguments->given[CLI_KEY], arguments->given[CLI_JSON]);
    } else {
        const bool is_led = !irx_id_none(v.status.leader.session) &&
                            irx__set_size(&v.ownership.unowned, v.ownership.count) == 0;
        exit_status = is_led ? CLI_DONE : CLI_NOT_SO;
        if (arguments->given[CLI_JSON]) {
            print_json(&v);
        } else {
            (v.ownership.count > 0 ? print_group : print_election)(&v);
        }
    }
    irx__ownership_free(&v.ownership);
    irx_members_free(v.members);
    irx_election_close(v.election);
    return exit_status;
}
