/* Decides which calls a draining partition still takes. A drain must end, so calls from outside wait for
 * the next owner. But a call that a drain is waiting for must never wait for the end of that drain. */
#include "engine/rules.h"
#include "interrex.h"
#include "partitions/routes.h"

/* Two drains could each wait for a call to the other's next owner. */
bool irx__drain_is_reached(bool is_nested, bool is_from_drain)
{
    return is_nested || (is_from_drain && IRX__RULE(ADMIT_FROM_DRAIN)) ||
           IRX__LEFT_OUT(ADMIT_NO_OTHERS);
}

irx_admission irx_drain_admit(irx_key_state key, bool is_nested, bool has_waited, bool has_calls)
{
    const bool must_stay = is_nested && IRX__RULE(ADMIT_NESTED);
    /* The tasks of the keys are told to end as soon as no call is running. */
    const bool may_join = (has_calls || IRX__LEFT_OUT(ADMIT_WHILE_OPEN)) &&
                          (!has_waited || IRX__LEFT_OUT(ADMIT_NO_WAITERS)) &&
                          (key != IRX_KEY_UNKNOWN || IRX__LEFT_OUT(ADMIT_KNOWN_KEY));
    if (!must_stay && !may_join) {
        return IRX_ADMIT_DECLINE;
    }
    if (key == IRX_KEY_STARTING && has_calls && IRX__RULE(ADMIT_STARTS_TASK)) {
        return IRX_ADMIT_WAIT;
    }
    if ((key == IRX_KEY_STARTING || key == IRX_KEY_STOPPED) && IRX__RULE(ADMIT_NEEDS_TASK)) {
        return must_stay ? IRX_ADMIT_REFUSE : IRX_ADMIT_DECLINE;
    }
    return IRX_ADMIT_RUN;
}
