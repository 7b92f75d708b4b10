/* What a voter of host: spends on one renewal: reading the packet, applying it, writing the answer.
 *
 *     packet_cost COUNT SECRET
 *
 * Prints nanoseconds of processor time for each. Under callgrind, collect within irx__desk_take and
 * irx__packet_read. */
#include "measure.h"
#include "medium/peers/desk.h"

#include <string.h>

static const char *secret;
static irx__packet head = {.word = IRX__WORD_ENTER, .draw = {1, 1}};

static void answer(void *sender, const char *to, irx__packet with, irx__wire_put *put, void *what)
{
    size_t length;
    (void)sender;
    (void)to;
    head.pass = with.pass;
    free(irx__packet_write(secret, &with, put, what, &length));
}

static void take(irx__desk *desk, const char *bytes, size_t length)
{
    irx__packet read;
    irx__wire body;
    if (!irx__packet_read(secret, bytes, length, &read, &body)) {
        die("a packet was not read");
    }
    irx__desk_take(desk, "b", &read, &body);
}

int main(int argc, char **argv)
{
    static const irx_medium_config config = {.heartbeat_ns = 1000000000, .max_members = 8};
    static irx__keeper keeper;
    static irx__changes changes;
    size_t count = argc == 3 ? strtoul(argv[1], NULL, 10) : 0, length;
    char **packets = calloc(count, sizeof *packets);
    if (count < 3 || !packets) {
        die("usage: packet_cost COUNT SECRET");
    }
    secret = argv[2];
    irx__keeper_init(&keeper, &config, 1);
    irx__desk *desk = irx__desk_begin(&keeper, &changes, "bench", answer, NULL);
    char *greeting = irx__packet_write(secret, &head, irx__put_id, &(irx_id){0, 0}, &length);
    take(desk, greeting, length);
    irx__ask ask = {
        .name = "bench",
        .label = "host:1234",
        .store = {2, 2},
        .table = irx__wire_digest(NULL, 0, NULL),
        .op = {.epoch = keeper.store.epoch, .session = {1, 1}, .term = 1},
    };
    head.word = IRX__WORD_ASK;
    for (size_t i = 0; i < count; i++) {
        ask.op.kind = i == 0 ? IRX_OP_CREATE : i == 1 ? IRX_OP_CLAIM : IRX_OP_RENEW;
        head.number = ask.op.beat = i + 1;
        packets[i] = irx__packet_write(secret, &head, irx__put_ask, &ask, &length);
    }
    int64_t began_ns = read_ns(CLOCK_THREAD_CPUTIME_ID);
    for (size_t i = 0; i < count; i++) {
        take(desk, packets[i], length);
    }
    printf("%.0f\n", (double)(read_ns(CLOCK_THREAD_CPUTIME_ID) - began_ns) / (double)count);
    if (keeper.elections->kept.ledger.record.beat != count) {
        die("the renewals were not applied");
    }
    return 0;
}
