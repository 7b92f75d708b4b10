/* Decides which elections of a member's share run. One that has ended by itself, as when the store
 * refused it, is left out for a moment. The member keeps its claim meanwhile, and then starts it again. */
#include "engine/rules.h"
#include "partitions/group.h"

#define PAUSE_NS INT64_C(1000000000)

void irx__following_note_ended(irx__following *f, size_t partition, int64_t now_ns)
{
    irx__set_put(&f->runs, partition, false);
    irx__set_put(&f->paused, partition, IRX__RULE(SHARE_PAUSES));
    f->resume_ns = f->resume_ns ? f->resume_ns : now_ns + PAUSE_NS;
}

bool irx__following_advance(irx__following *f, const irx__set *share, int64_t now_ns)
{
    const irx__set before = f->runs;
    if (now_ns >= f->resume_ns && IRX__RULE(SHARE_RESTARTS)) {
        f->paused = (irx__set){0};
        f->resume_ns = 0;
    }
    f->runs = *share;
    if (f->resume_ns != 0) {
        for (size_t i = 0; i < sizeof share->bytes; i++) {
            f->runs.bytes[i] &= (uint8_t)~f->paused.bytes[i];
        }
    }
    return !irx__set_equals(&before, &f->runs);
}
