/* What `receive` runs on host:, down to the store and back up to the result: one medium is member and voter at
 * once, and each packet between the two may be damaged, repeated or from a wrong sender. */
#include "medium/inprocess/messages.h"
#include "medium/server/record.h"
#include "peers_script.h"

static const irx_medium_class *class;
static irx__messages under_way;
static bool is_up, is_saving;

static void on_carry(void *owner, const char *to, const void *bytes, size_t length)
{
    (void)owner;
    (void)to;
    irx__messages_put(&under_way, NULL, bytes, length < BYTES_MAX ? length : BYTES_MAX);
}

static bool on_persist(void *owner, const void *state, size_t length)
{
    (void)owner;
    must(!is_saving && state && length > 0);
    return is_saving = true;
}

static void on_up(void *owner, irx_channel channel, uint64_t generation, irx_id id)
{
    (void)owner;
    (void)generation;
    (void)id;
    is_up = is_up || channel == IRX_CHANNEL_COMMAND;
}

static void on_down(void *owner, irx_channel channel, uint64_t generation, const irx_error *why)
{
    (void)generation;
    on_warning(owner, why);
    is_up = is_up && channel != IRX_CHANNEL_COMMAND;
}

static void on_hint(void *owner, irx_seat *seat)
{
    (void)owner;
    must(seat->value_length <= IRX_VALUE_MAX);
}

static void on_result(void *owner, irx_seat *seat, const irx_result *result, const irx_error *why)
{
    (void)why;
    on_hint(owner, seat);
    must(result->record.term <= IRX__NUMBER_MAX && result->record.beat <= IRX__NUMBER_MAX);
}

static void deliver_all(irx_medium *medium)
{
    static const irx_error full = {.code = IRX_EFULL};
    unsigned char bytes[BYTES_MAX];
    for (irx__message_kept *packet; (packet = irx__messages_take(&under_way)); free(packet)) {
        memcpy(bytes, packet->bytes, packet->length);
        size_t length = damage(bytes, packet->length);
        void *exact = memcpy(malloc(length > 0 ? length : 1), bytes, length);
        uint8_t how = next();
        class->receive(medium, how == 1 ? "" : "a", exact, length);
        if (how == 2) {
            class->receive(medium, "a", packet->bytes, packet->length);
        }
        if (is_saving && how != 3) {
            is_saving = false;
            class->persisted(medium, how == 4 ? &full : NULL);
        }
        free(exact);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    static irx_url url;
    static irx_medium_config config;
    if (!class) {
        must(irx__medium_read_url("host:a?self=b", &url, &class, NULL) == 0);
        config = config_of(&url);
        config.sink = (irx_sink){.up = on_up,
                                 .down = on_down,
                                 .result = on_result,
                                 .hint = on_hint,
                                 .carry = on_carry,
                                 .persist = on_persist,
                                 .warning = on_warning};
    }
    irx_medium *medium;
    irx_seat seat = {.name = "billing", .meta = "{}", .meta_length = 2};
    script = bytes;
    script_end = bytes + length;
    is_up = is_saving = false;
    must(class->open(&config, &medium, NULL) == 0 && class->attach(medium, &seat, NULL) == 0);
    uint8_t how = next();
    must(how % 2 == 0 || class->restore(medium, "", 0, NULL) == 0);
    class->connect(medium, IRX_CHANNEL_COMMAND, 1);
    if (how & 2) {
        class->connect(medium, IRX_CHANNEL_PRESENCE, 1);
    }
    ev_run(config.loop, EVRUN_NOWAIT);
    deliver_all(medium);
    for (uint64_t id = 1; id <= STEPS_MAX && is_up && script < script_end; id++) {
        irx_op op = next_op(id, (irx_id){0, 1});
        class->submit(medium, &seat, &op);
        deliver_all(medium);
    }
    class->detach(medium, &seat);
    class->close(medium);
    free(seat.members);
    free(seat.metas);
    free(seat.value);
    return 0;
}
