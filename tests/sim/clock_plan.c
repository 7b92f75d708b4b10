/* Turns a drawn plan into one whose store has a clock. In most of them, one wall clock makes steps. */
#include "sim.h"

enum { NOBODY = -2, STEPS = 4 };

typedef enum stepped { NONE, OF_MEMBER, OF_STORE, OF_BOTH, CHOICES } stepped;

static void drop(sim_plan *plan, sim_kinds kinds)
{
    size_t kept = 0;
    for (size_t i = 0; i < plan->fault_count; i++) {
        if (!(kinds & SIM_BIT(plan->faults[i].kind))) {
            plan->faults[kept++] = plan->faults[i];
        }
    }
    plan->fault_count = kept;
}

void sim_plan_add_clocks(sim_plan *plan)
{
    uint64_t random = plan->seed ^ UINT64_C(0x3c6ef372fe94f82b);
    const stepped clock = plan->is_maintenance ? NONE : (stepped)sim_draw(&random, CHOICES);
    const int who = (int)sim_draw(&random, (uint64_t)plan->members);
    plan->has_clocks = true;
    /* Wall clocks keep true time here, so a large drift would pass for a step. */
    drop(plan, SIM_BIT(SIM_CLOCKBACK) | SIM_BIT(SIM_RATE));
    for (int i = 0; i < SIM_MEMBERS_MAX; i++) {
        plan->rate_ppm[i] = plan->rate_ppm[i] * 5000 / plan->drift_ppm;
    }
    plan->drift_ppm = 5000;
    if (clock != NONE) { /* a guest notices its pause by the wall clock, which a step back hides */
        drop(plan, SIM_BIT(SIM_FREEZE) | SIM_BIT(SIM_CLONE));
    }
    if (clock == OF_BOTH) { /* a process that starts after such a step cannot know of it */
        drop(plan, SIM_BIT(SIM_CRASH) | SIM_BIT(SIM_EXIT) | SIM_BIT(SIM_VANISH));
        plan->start_ms[who] = 0;
    }
    /* After its first step, a shared clock is a member's wrong clock, and the store's may not step too. */
    for (int i = clock == OF_BOTH ? STEPS - 1 : 0;
         i < STEPS && plan->fault_count + 2 <= SIM_FAULTS_MAX; i++) {
        const int64_t at_ms = 1000 + (int64_t)sim_draw(&random, (uint64_t)plan->length_ms - 2000);
        const int64_t size_ms = 1 + (int64_t)sim_draw(&random, i % 2 == 0 ? 3000 : 600000);
        const int64_t by_ms = sim_draw(&random, 3) == 0 ? -size_ms : size_ms;
        if (clock == OF_MEMBER || clock == OF_BOTH) {
            sim_plan_add(plan, (sim_fault){at_ms, SIM_STEP, who, 0, by_ms});
        }
        if (clock == OF_STORE || clock == OF_BOTH) {
            sim_plan_add(plan, (sim_fault){at_ms, SIM_CLOCKBACK, NOBODY, 0, -by_ms});
        }
    }
}
