/* The groups of test_ticks.c. Each returns the number of its failures. */
#ifndef TICKS_GROUPS_H
#define TICKS_GROUPS_H

int run_call_cases(void);
int run_limit_cases(void);
int run_overlap_cases(void);
int run_takeover_cases(void);
int run_lifetime_cases(void);
int run_steering_cases(void);
int run_work_cases(void);
int run_page_cases(void);
int run_history_cases(void);
int run_kept_cases(void);
int run_backlog_cases(void);
int run_gap_cases(void);
int run_owed_cases(void);
int run_declaration_cases(void);
int run_removal_cases(void);
int run_poll_cases(void);
int run_room_cases(void);
int run_crowd_cases(void);
int run_drain_cases(void);
int run_planned_worlds(void);
int run_memory_cases(void);
int run_loss_worlds(void);
int run_wait_cases(void);
int run_recovery_worlds(void);
int run_scripted_worlds(void);
int run_lock_worlds(void);
int run_direct_lock_worlds(void);
int run_lock_renewal_worlds(void);
int run_lock_event_worlds(void);
int run_lost_lock_worlds(void);
int run_seeded_worlds(void);
int run_policy_worlds(void);

#endif
