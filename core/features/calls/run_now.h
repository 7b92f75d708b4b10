/* The call that runs a job now. */
#ifndef IRX_RUN_NOW_H
#define IRX_RUN_NOW_H

#include "calls/frame.h"

bool irx__is_run_now(const irx__call_frame *request);

/* If `request` is that call, puts the leader's reason for not starting the job in *error. `reply` may be
 * null. */
void irx__run_now_explain(const irx__call_frame *request, const irx__call_frame *reply,
                          irx_error *error);

#endif
