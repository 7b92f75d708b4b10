/* Words the problems that relay.c notes. A note has no room for the cause, so its remedy shows that. */
#include "features/problems/problem_rules.h"

#include <string.h>

typedef enum subject { KEYS, FEED, PARTITION } subject;

/* The positions are stored, counted from IRX__NOTE_FIRST_RELAYED. */
static const struct {
    irx__problem_kind kind;
    subject subject;
    const char *text;
} RELAYED[] = {
    {IRX__PROBLEM_WORK_FAILING, KEYS, "keep failing"},
    {IRX__PROBLEM_STORE_LOST_DATA, FEED, "has lost its position, or entries of its stream"},
    {IRX__PROBLEM_FEED_STOPPED, FEED, "is stopped"},
    {IRX__PROBLEM_FEED_FAILING, FEED, "keeps failing"},
    {IRX__PROBLEM_FEED_UNOWNED, FEED, "has no owner"},
    {IRX__PROBLEM_FEED_HUNG, FEED, "makes no progress"},
    {IRX__PROBLEM_FEED_FULL, FEED, "has a full queue, or jobs that no worker takes"},
    {IRX__PROBLEM_FEED_BEHIND, FEED, "is behind its source"},
    {IRX__PROBLEM_JOB_SKIPPING, PARTITION, "skips its ticks"},
    {IRX__PROBLEM_JOB_OVERDUE, PARTITION, "is overdue"},
    {IRX__PROBLEM_JOB_FAILED, PARTITION, "has failed"},
    {IRX__PROBLEM_JOB_MISSED, PARTITION, "has missed a tick"},
};

enum { RELAYED_COUNT = sizeof RELAYED / sizeof RELAYED[0] };

uint8_t irx__relayed_kind(irx__problem_kind kind)
{
    for (int i = 0; i < RELAYED_COUNT; i++) {
        if (RELAYED[i].kind == kind) {
            return (uint8_t)(IRX__NOTE_FIRST_RELAYED + i);
        }
    }
    return 0;
}

static bool may_be_cut(const char *name)
{
    return strlen(name) >= IRX__NOTE_NAME_CUT_LEAST;
}

static void add_feed(irx__problems *list, const irx__command_place *place,
                     const irx__row_note *note, int row)
{
    const size_t index = list->count;
    irx__problems_add(list, RELAYED[row].kind, note->name, note->since_ms,
                      may_be_cut(note->name) || note->name[0] == '-'
                          ? IRX__REMEDY(place, "check")
                          : IRX__REMEDY(place, "check", note->name),
                      "The feed \"%s\" %s. The command shows the details and the remedy.",
                      note->name, RELAYED[row].text);
    if (list->count > index) {
        list->items[index].is_relayed_feed = true;
    }
}

static void add_partition(irx__problems *list, const irx__command_place *group,
                          const irx__row_note *note, int row)
{
    char name[IRX_NAME_MAX + sizeof note->name + 1];
    snprintf(name, sizeof name, "%s/%s", group->name, note->name);
    irx__command_place place = *group;
    place.name = name;
    const bool is_whole = !may_be_cut(note->name);
    irx__problems_add(list, RELAYED[row].kind, name, note->since_ms,
                      is_whole ? IRX__REMEDY(&place, "check") : IRX__REMEDY(group, "status"),
                      "A job of the partition \"%s\" %s. The command %s.", note->name,
                      RELAYED[row].text,
                      is_whole ? "names the job and the remedy" : "lists the partitions");
}

void irx__judge_relayed(irx__problems *list, const irx__problem_facts *facts,
                        const irx__row_note *note)
{
    const irx__command_place *place = &facts->place;
    const int row = note->kind - IRX__NOTE_FIRST_RELAYED;
    if (row < 0 || row >= RELAYED_COUNT) {
        return; /* of a later release */
    }
    switch (RELAYED[row].subject) {
    case FEED: add_feed(list, place, note, row); break;
    case PARTITION: add_partition(list, place, note, row); break;
    case KEYS:
        irx__problems_add(list, RELAYED[row].kind, place->name, note->since_ms,
                          IRX__REMEDY(place, "status"),
                          "The tasks of some keys %s. The command names their owners, whose logs "
                          "have the keys and the errors.",
                          RELAYED[row].text);
        break;
    }
}

void irx__drop_relayed_feed(irx__problems *list, const char *feed)
{
    for (size_t i = list->count; i-- > 0;) {
        const char *name = list->items[i].name;
        if (list->items[i].is_relayed_feed &&
            strncmp(name, feed, strlen(name) + !may_be_cut(name)) == 0) {
            irx__problems_remove(list, i);
        }
    }
}
