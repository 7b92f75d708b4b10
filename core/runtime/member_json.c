/* Leaders and members as JSON, the same on the status page and in the command. */
#include "base/json.h"
#include "runtime/state.h"

#include <inttypes.h>
#include <string.h>

void irx__state_id_field(FILE *to, irx_id id)
{
    char text[33];
    irx_id_print(id, text);
    fprintf(to, "\"id\":\"%s\"", text);
}

static void write_label(FILE *to, const char *label)
{
    fputs(",\"label\":", to);
    irx__json_text(to, label, strlen(label));
}

void irx__state_leader_fields(FILE *to, const irx_leader *leader)
{
    irx__state_id_field(to, leader->session);
    write_label(to, leader->label);
    fprintf(to, ",\"term\":%" PRIu64, leader->term);
}

void irx__state_leader(FILE *to, const irx_leader *leader)
{
    if (irx_id_none(leader->session)) {
        fputs("null", to);
        return;
    }
    fputc('{', to);
    irx__state_leader_fields(to, leader);
    fputc('}', to);
}

void irx__state_member(FILE *to, const irx_member_info *member, int32_t priority)
{
    fputc('{', to);
    irx__state_id_field(to, member->session);
    write_label(to, member->label);
    if (priority != 0) {
        fprintf(to, ",\"priority\":%" PRId32, priority);
    }
    fprintf(to, ",\"role\":\"%s\",\"candidate\":%s,\"lastSeenMs\":%" PRId64 ",\"meta\":",
            irx_role_text(member->role), member->candidate ? "true" : "false",
            member->last_seen_ms);
    irx__json_any(to, member->meta, member->meta_length);
    fputc('}', to);
}
