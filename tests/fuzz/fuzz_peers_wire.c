/* Whatever a peer says: what is read of it ends within its bounds, and says the same when it is written
 * again. */
#include "base/written.h"
#include "medium/peers/packet.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length);

static void must(bool good)
{
    if (!good) {
        abort();
    }
}

static void check_same(const uint8_t *bytes, size_t length, irx__wire_put *put, void *what)
{
    irx__written written;
    irx__wire wire = {.to = irx__written_begin(&written)};
    must(wire.to);
    put(&wire, what);
    must(irx__written_end(&written, wire.to) && !wire.bad);
    must(written.length == length && memcmp(written.text, bytes, length) == 0);
    free(written.text);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    irx__wire wire = {.at = bytes, .left = length};
    irx__greeting greeting;
    irx__wire_greeting(&wire, &greeting);

    irx__packet packet;
    if (irx__packet_read("", bytes, length, &packet, &wire)) {
        must(wire.at == bytes + (length - wire.left) && packet.word <= IRX__WORD_SAID);
    }

    irx__ask ask;
    wire = (irx__wire){.at = bytes, .left = length};
    irx__wire_ask(&wire, &ask);
    if (!wire.bad) {
        must(strlen(ask.name) < IRX__FULL_NAME_SIZE && ask.meta_length <= IRX_META_MAX &&
             ask.op.length <= IRX_VALUE_MAX);
        check_same(bytes, length, irx__put_ask, &ask);
    }

    irx__letter letter;
    wire = (irx__wire){.at = bytes, .left = length};
    irx__wire_letter(&wire, &letter);
    if (!wire.bad) {
        must(letter.length <= IRX_MESSAGE_MAX + IRX_MESSAGE_HEADER_MAX);
        check_same(bytes, length, irx__put_letter, &letter);
    }

    irx__reply reply;
    wire = (irx__wire){.at = bytes, .left = length};
    irx__wire_reply(&wire, &reply);
    if (!wire.bad) {
        check_same(bytes, length, irx__put_reply, &reply);
        irx__reply_free(&reply);
    }
    return 0;
}
