/* Plans as people read and write them, in scenarios and after a failure. */
#include "medium/majority/majority.h"
#include "several_voters.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void sim_fault_print(const sim_fault *fault, char text[SIM_TEXT_MAX])
{
    int used = snprintf(text, SIM_TEXT_MAX, "at %lld %s", (long long)fault->at_ms,
                        sim_kind_word(fault->kind));
    if (fault->member == -1) {
        used += snprintf(text + used, SIM_TEXT_MAX - (size_t)used, " leader");
    } else if (fault->member >= 0) {
        used += snprintf(text + used, SIM_TEXT_MAX - (size_t)used, " %d", fault->member + 1);
    }
    if (fault->for_ms != 0) {
        used += snprintf(text + used, SIM_TEXT_MAX - (size_t)used, " for %lld",
                         (long long)fault->for_ms);
    }
    bool names_member = fault->kind == SIM_TRANSFER || fault->kind == SIM_CLONE;
    if (names_member) {
        snprintf(text + used, SIM_TEXT_MAX - (size_t)used, " to %lld", (long long)fault->by + 1);
    } else if (fault->by != 0) {
        snprintf(text + used, SIM_TEXT_MAX - (size_t)used, " by %lld", (long long)fault->by);
    }
}

static void print_row(FILE *file, const char *word, const int64_t *values, int count, int64_t usual)
{
    bool all = true;
    for (int i = 0; i < count; i++) {
        all = all && values[i] == usual;
    }
    if (all) {
        return;
    }
    fprintf(file, "%s", word);
    for (int i = 0; i < count; i++) {
        fprintf(file, " %lld", (long long)values[i]);
    }
    fprintf(file, "\n");
}

void sim_plan_print(const sim_plan *plan, FILE *file)
{
    fprintf(file, "seed %llu\nmembers %d\nprotocol %s\ntakeover %s\ndrift %u\nlength %lld\n",
            (unsigned long long)plan->seed, plan->members,
            plan->protocol == IRX_PROTOCOL_QUORUM ? "quorum" : "lease",
            plan->takeover == IRX_TAKEOVER_FAST ? "fast" : "safe", plan->drift_ppm,
            (long long)plan->length_ms);
    if (plan->servers != 0) {
        fprintf(file, "servers %d\n", plan->servers);
    }
    if (plan->course != 0) {
        fprintf(file, "course %d\n", plan->course);
    }
    if (plan->publishing != 0) {
        fprintf(file, "publishing %d\n", plan->publishing);
    }
    if (plan->ahead_ms != 0) {
        fprintf(file, "ahead %lld\n", (long long)plan->ahead_ms);
    }
    if (plan->without != 0) {
        fprintf(file, "without %u\n", plan->without);
    }
    if (plan->heartbeat_ms != 300) {
        fprintf(file, "heartbeat %lld\n", (long long)plan->heartbeat_ms);
    }
    if (plan->stall_limit_ms != 0) {
        fprintf(file, "stall_limit %lld\n", (long long)plan->stall_limit_ms);
    }
    if (plan->is_fenced) {
        fprintf(file, "fenced\n");
    }
    if (plan->glances) {
        fprintf(file, "glances\n");
    }
    if (plan->has_clocks) {
        fprintf(file, "clocks\n");
    }
    if (plan->drills) {
        fprintf(file, "drills\n");
    }
    if (plan->is_maintenance) {
        fprintf(file, "maintenance\n");
    }
    print_row(file, "steady", plan->steady, plan->members, 0);
    print_row(file, "timeouts", plan->timeout_ms, plan->members, 1500);
    print_row(file, "rates", plan->rate_ppm, plan->members, 0);
    print_row(file, "priorities", plan->priority, plan->members, 0);
    print_row(file, "preempt", plan->preempts, plan->members, 0);
    print_row(file, "newest", plan->newest, plan->members, 0);
    print_row(file, "idle", plan->idle, plan->members, 0);
    print_row(file, "starts", plan->start_ms, plan->members, 0);
    for (int i = 0; i < plan->members; i++) {
        if (plan->observer[i]) {
            fprintf(file, "observer %d\n", i + 1);
        }
        if (plan->larger[i]) {
            fprintf(file, "larger %d\n", i + 1);
        }
    }
    for (size_t i = 0; i < plan->fault_count; i++) {
        char text[SIM_TEXT_MAX];
        sim_fault_print(&plan->faults[i], text);
        fprintf(file, "%s\n", text);
    }
}

static void read_row(const char *text, int64_t values[SIM_MEMBERS_MAX])
{
    for (int i = 0; i < SIM_MEMBERS_MAX; i++) {
        char *end;
        long long value = strtoll(text, &end, 10);
        if (end == text) {
            return;
        }
        values[i] = value;
        text = end;
    }
}

bool sim_head_parse(const char *line, sim_plan *plan)
{
    char word[16], value[32] = "";
    int at = 0;
    if (sscanf(line, "%15s %n%31s", word, &at, value) < 1) {
        return false;
    }
    long long number = strtoll(value, NULL, 10);
    if (strcmp(word, "seed") == 0) {
        plan->seed = strtoull(value, NULL, 10);
    } else if (strcmp(word, "members") == 0) {
        plan->members = number >= 1 && number <= SIM_MEMBERS_MAX ? (int)number : 0;
    } else if (strcmp(word, "servers") == 0) {
        plan->servers = number >= 3 && number < IRX_MAJORITY_SERVERS_MAX ? (int)number : 0;
    } else if (strcmp(word, "course") == 0 && number >= 1 && number <= SIM_COURSES) {
        plan->course = (int)number;
    } else if (strcmp(word, "publishing") == 0) {
        plan->publishing = (int)number;
    } else if (strcmp(word, "ahead") == 0) {
        plan->ahead_ms = number;
    } else if (strcmp(word, "without") == 0) {
        plan->without = (uint32_t)number;
    } else if (strcmp(word, "larger") == 0 && number >= 1 && number <= SIM_MEMBERS_MAX) {
        plan->larger[number - 1] = true;
    } else if (strcmp(word, "protocol") == 0) {
        plan->protocol = strcmp(value, "quorum") == 0 ? IRX_PROTOCOL_QUORUM : IRX_PROTOCOL_LEASE;
    } else if (strcmp(word, "takeover") == 0) {
        plan->takeover = strcmp(value, "safe") == 0 ? IRX_TAKEOVER_SAFE : IRX_TAKEOVER_FAST;
    } else if (strcmp(word, "drift") == 0) {
        plan->drift_ppm = (uint32_t)number;
    } else if (strcmp(word, "heartbeat") == 0) {
        plan->heartbeat_ms = number;
    } else if (strcmp(word, "length") == 0) {
        plan->length_ms = number;
    } else if (strcmp(word, "heartbeat") == 0) {
        plan->heartbeat_ms = number;
    } else if (strcmp(word, "stall_limit") == 0) {
        plan->stall_limit_ms = number;
    } else if (strcmp(word, "fenced") == 0) {
        plan->is_fenced = true;
    } else if (strcmp(word, "glances") == 0) {
        plan->glances = true;
    } else if (strcmp(word, "clocks") == 0) {
        plan->has_clocks = true;
    } else if (strcmp(word, "drills") == 0) {
        plan->drills = true;
    } else if (strcmp(word, "maintenance") == 0) {
        plan->is_maintenance = true;
    } else if (strcmp(word, "steady") == 0) {
        read_row(line + at, plan->steady);
    } else if (strcmp(word, "timeouts") == 0) {
        read_row(line + at, plan->timeout_ms);
    } else if (strcmp(word, "rates") == 0) {
        read_row(line + at, plan->rate_ppm);
    } else if (strcmp(word, "priorities") == 0) {
        read_row(line + at, plan->priority);
    } else if (strcmp(word, "preempt") == 0) {
        read_row(line + at, plan->preempts);
    } else if (strcmp(word, "newest") == 0) {
        read_row(line + at, plan->newest);
    } else if (strcmp(word, "idle") == 0) {
        read_row(line + at, plan->idle);
    } else if (strcmp(word, "starts") == 0) {
        read_row(line + at, plan->start_ms);
    } else if (strcmp(word, "observer") == 0 && number >= 1 && number <= SIM_MEMBERS_MAX) {
        plan->observer[number - 1] = true;
    } else {
        return false;
    }
    return plan->members != 0;
}

/* "at MS KIND [MEMBER|leader] [for MS] [by AMOUNT | to MEMBER]" */
bool sim_fault_parse(const char *line, sim_fault *fault)
{
    char copy[SIM_TEXT_MAX];
    snprintf(copy, sizeof copy, "%s", line);
    char *rest;
    char *word = strtok_r(copy, " \n", &rest);
    if (!word || strcmp(word, "at") != 0) {
        return false;
    }
    *fault = (sim_fault){.member = -2};
    char *at = strtok_r(NULL, " \n", &rest);
    word = strtok_r(NULL, " \n", &rest);
    if (!at || !word) {
        return false;
    }
    fault->at_ms = strtoll(at, NULL, 10);
    int kind = 0;
    while (kind < SIM_KINDS && strcmp(word, sim_kind_word(kind)) != 0) {
        kind++;
    }
    if (kind == SIM_KINDS) {
        return false;
    }
    fault->kind = (sim_kind)kind;
    while ((word = strtok_r(NULL, " \n", &rest))) {
        if (strcmp(word, "leader") == 0) {
            fault->member = -1;
        } else if (word[0] >= '0' && word[0] <= '9') {
            fault->member = atoi(word) - 1;
        } else {
            char *value = strtok_r(NULL, " \n", &rest);
            if (!value) {
                return false;
            }
            if (strcmp(word, "for") == 0) {
                fault->for_ms = strtoll(value, NULL, 10);
            } else if (strcmp(word, "by") == 0) {
                fault->by = strtoll(value, NULL, 10);
            } else if (strcmp(word, "to") == 0) {
                fault->by = strtoll(value, NULL, 10) - 1;
            } else {
                return false;
            }
        }
    }
    return fault->member < SIM_MEMBERS_MAX;
}
