/* Words a conflict, with the remedy that fits its cause. */
#include "base/error.h"
#include "base/utf8.h"
#include "placement/placement.h"

#include <stdio.h>

enum { NAME_SHOWN_MAX = 80 };

/* With a name for each program, the work that they share would run twice. */
#define MOVE_WORK "Move the work that differs to another election"

static const char *remedy_for_jobs(irx__conflict conflict)
{
    switch (conflict) {
    case IRX__CONFLICT_ALIKE:
        return MOVE_WORK ". A job takes no turns if its schedule is unknown, or is that of another "
                         "candidate's job, which may be its other name";
    case IRX__CONFLICT_UNANSWERED:
        return "The leader gives it no turn, as during a long run or on version 0.10. " MOVE_WORK;
    case IRX__CONFLICT_PREFERRED:
        return "The leader has a higher priority and preempts, so they do not take "
               "turns. " MOVE_WORK;
    default: return "Taking turns would stop the other leader work of one of them. " MOVE_WORK;
    }
}

void irx__job_conflict_describe(irx_error *error, irx__conflict conflict,
                                const irx__job_findings *jobs, const char *standby)
{
    if (conflict == IRX__CONFLICT_NONE) {
        *error = (irx_error){};
    } else if (jobs->member_lacks) {
        irx__error_set(error, IRX_ECONFLICT,
                       "the candidates schedule different jobs: the leader lacks %s, which cannot "
                       "run, and the standby %.40s lacks %s. %s",
                       jobs->leader_lacks_names, standby, jobs->member_lacks_names,
                       remedy_for_jobs(conflict));
    } else {
        irx__error_set(error, IRX_ECONFLICT,
                       "the candidates have different work: the leader lacks %s, which cannot "
                       "run, and the standby %.40s lacks the leader's supervised work. " MOVE_WORK
                       ", or give all candidates the same work",
                       jobs->leader_lacks_names, standby);
    }
}

static const char *remedy_for_work(irx__conflict conflict)
{
    switch (conflict) {
    case IRX__CONFLICT_PREFERRED:
        return "The leader has a higher priority and preempts. Give it that work too, or lower its "
               "priority";
    case IRX__CONFLICT_UNANSWERED:
        return "It was asked to hand over, and does so once it runs no job. To move the work "
               "sooner, make it resign";
    case IRX__CONFLICT_JOBS:
        return "A takeover would stop jobs that only the leader has. " MOVE_WORK
               ", or give all candidates the same work";
    default:
        return "A takeover would stop work that only the leader has. " MOVE_WORK
               ", or give all candidates the same work";
    }
}

void irx__work_conflict_describe(irx_error *error, const irx__placement_plan *plan,
                                 const char *leader, const char *work)
{
    char name[NAME_SHOWN_MAX + sizeof " ()"] = "";
    if (work[0]) {
        snprintf(name, sizeof name, " (%.*s)", (int)NAME_SHOWN_MAX, work);
    }
    if (plan->work_conflict == IRX__CONFLICT_NONE) {
        *error = (irx_error){};
    } else if (plan->difference.is_certain) {
        irx__error_set(error, IRX_ECONFLICT,
                       "the leader %.64s lacks this standby's supervised work%s, so nobody runs "
                       "it. %s",
                       leader, name, remedy_for_work(plan->work_conflict));
    } else {
        irx__error_set(error, IRX_ECONFLICT,
                       "the leader %.64s has other supervised work than this standby, and too "
                       "much to list, so some may not run. " MOVE_WORK
                       ", or give all candidates the same work",
                       leader);
    }
    irx__make_printable(error->text);
}
