/* Keeps, orders and prints problems. A problem that cannot be kept must never pass for health. */
#include "features/problems/problem_list.h"

#include "base/json.h"
#include "base/utf8.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

enum { MESSAGE_SIZE = 2048 };

const char *irx__problem_kind_text(irx__problem_kind kind)
{
    static const char *const texts[] = {
#define X(name, text) text,
        IRX__PROBLEM_MAP(X)
#undef X
    };
    return kind == IRX__MISSING_WORK   ? "work-missing"
           : kind == IRX__REMOVED_FEED ? "removed-feed"
           : kind == IRX__REMOVED_JOB  ? "removed-job"
                                       : texts[kind];
}

static void free_texts(const irx__problem *problem)
{
    free(problem->name);
    free(problem->message);
    free(problem->remedy);
}

static bool make_room(irx__problems *list)
{
    if (list->count < list->room) {
        return true;
    }
    const size_t room = 2 * list->room + 4;
    irx__problem *items = realloc(list->items, room * sizeof *items);
    if (items) {
        list->items = items;
        list->room = room;
    }
    return items;
}

void irx__problems_add(irx__problems *list, irx__problem_kind kind, const char *name,
                       int64_t since_ms, char *remedy, const char *format, ...)
{
    char message[MESSAGE_SIZE];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(message, sizeof message, format, arguments);
    va_end(arguments);
    const irx__problem problem = {kind, since_ms, strdup(name), strdup(message), remedy, false};
    if (!problem.name || !problem.message || !remedy || !make_room(list)) {
        free_texts(&problem);
        list->is_out_of_memory = true;
        return;
    }
    irx__make_printable(problem.name);
    irx__make_printable(problem.message);
    irx__make_printable(remedy);
    list->items[list->count++] = problem;
}

void irx__problems_remove(irx__problems *list, size_t index)
{
    free_texts(&list->items[index]);
    list->items[index] = list->items[--list->count];
}

typedef struct subject {
    irx__problem_kind kind;
    const char *name;
} subject;

static int by_subject(const void *key, const void *item)
{
    const subject *a = key;
    const irx__problem *b = item;
    return a->kind != b->kind ? (int)a->kind - (int)b->kind : strcmp(a->name, b->name);
}

static int by_subject_and_age(const void *first, const void *second)
{
    const irx__problem *a = first, *b = second;
    const int order = by_subject(&(subject){a->kind, a->name}, b);
    return order != 0 ? order : (a->since_ms > b->since_ms) - (a->since_ms < b->since_ms);
}

void irx__problems_sort(irx__problems *list)
{
    if (list->count == 0) {
        return;
    }
    qsort(list->items, list->count, sizeof *list->items, by_subject_and_age);
    size_t kept = 1;
    for (size_t i = 1; i < list->count; i++) {
        const irx__problem *next = &list->items[i];
        if (by_subject(&(subject){next->kind, next->name}, &list->items[kept - 1]) == 0) {
            free_texts(next);
        } else {
            list->items[kept++] = *next;
        }
    }
    list->count = kept;
}

bool irx__problems_name_job(const irx__problems *list, const char *job)
{
    subject key = {IRX__PROBLEM_WORK_FAILING, job}; /* of a poll */
    if (list->count > 0 &&
        bsearch(&key, list->items, list->count, sizeof *list->items, by_subject)) {
        return true;
    }
    key.kind = IRX__PROBLEM_JOB_SKIPPING;
    for (; list->count > 0 && key.kind <= IRX__PROBLEM_JOB_MISSED; key.kind++) {
        if (bsearch(&key, list->items, list->count, sizeof *list->items, by_subject)) {
            return true;
        }
    }
    return false;
}

void irx__problems_free(irx__problems *list)
{
    for (size_t i = 0; i < list->count; i++) {
        free_texts(&list->items[i]);
    }
    free(list->items);
    *list = (irx__problems){0};
}

void irx__problem_print(FILE *to, const irx__problem *problem, const char *election)
{
    fprintf(to, "{\"kind\":\"%s\",\"name\":", irx__problem_kind_text(problem->kind));
    irx__json_text(to, problem->name, strlen(problem->name));
    fprintf(to, ",\"since\":%" PRId64 ",\"message\":", problem->since_ms);
    irx__json_text(to, problem->message, strlen(problem->message));
    fputs(",\"remedy\":", to);
    irx__json_text(to, problem->remedy, strlen(problem->remedy));
    if (election) {
        fputs(",\"election\":", to);
        irx__json_text(to, election, strlen(election));
    }
    fputc('}', to);
}

void irx__problems_print(FILE *to, const irx__problems *list, size_t most)
{
    fputc('[', to);
    for (size_t i = 0; i < list->count && i < most; i++) {
        fputs(i > 0 ? "," : "", to);
        irx__problem_print(to, &list->items[i], NULL);
    }
    fputc(']', to);
}
