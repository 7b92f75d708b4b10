/* What a peer's port runs, from accepting a connection to burying its process: each frame may be damaged, its
 * length included. The socket is a Unix one, as millions of connections would use up TCP's ports. */
#include "medium/peers/peers.h"
#include "peers_script.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static char directory[] = "/tmp/interrex-fuzz-XXXXXX";
static struct sockaddr_un address = {.sun_family = AF_UNIX};
static irx_medium *medium;

static void clean_up(void)
{
    unlink(address.sun_path);
    rmdir(directory);
}

static void open_peer(void)
{
    static irx_url url;
    const irx_medium_class *class;
    char text[300];
    must(mkdtemp(directory) && atexit(clean_up) == 0);
    snprintf(address.sun_path, sizeof address.sun_path, "%s/a", directory);
    snprintf(text, sizeof text, "peers+unix://%s,/b,/c?self=%s", address.sun_path,
             address.sun_path);
    must(irx__medium_read_url(text, &url, &class, NULL) == 0);
    irx_medium_config config = config_of(&url);
    must(class->open(&config, &medium, NULL) == 0);
}

static size_t write_frame(unsigned char bytes[BYTES_MAX], uint64_t step, irx_id epoch)
{
    static const irx__word words[] = {IRX__WORD_ASK, IRX__WORD_ENTER, IRX__WORD_SAY};
    static char body[BYTES_MAX / 2];
    static FILE *file;
    file = file ? file : fmemopen(body, sizeof body, "w");
    rewind(file);
    irx__wire wire = {.to = file};
    irx__ask ask = {.name = "billing", .meta = "{}", .meta_length = 2};
    irx__letter letter = {.name = "billing", .wants_to_know = true, .bytes = "hi", .length = 2};
    switch (irx__wire_word(&wire, step == 0 ? IRX__WORD_GREET : words[next() % 3])) {
    case IRX__WORD_GREET: irx__wire_greeting(&wire, &(irx__greeting){0}); break;
    case IRX__WORD_ENTER: irx__wire_id(&wire, &(irx_id){1, 1}); break;
    case IRX__WORD_SAY: irx__wire_letter(&wire, &letter); break;
    default: ask.op = next_op(step, epoch); irx__wire_ask(&wire, &ask);
    }
    fflush(file);
    size_t length = (size_t)ftell(file);
    memcpy(bytes, (unsigned char[]){0, 0, (unsigned char)(length >> 8), (unsigned char)length}, 4);
    memcpy(bytes + 4, body, length);
    return 4 + length;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    static unsigned char stream[STEPS_MAX * BYTES_MAX];
    if (!medium) {
        open_peer();
    }
    irx__keeper *keeper = medium->own;
    size_t used = 0;
    script = bytes;
    script_end = bytes + length;
    for (uint64_t step = 0; step < STEPS_MAX && script < script_end; step++) {
        used += damage(stream + used, write_frame(stream + used, step, keeper->store.epoch));
    }
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0);
    must(connect(fd, (const void *)&address, sizeof address) == 0);
    must(write(fd, stream, used) == (ssize_t)used && shutdown(fd, SHUT_WR) == 0);
    do { /* until the peer has hung up, as it must */
        ev_run(medium->server.config.loop, EVRUN_NOWAIT);
    } while (read(fd, stream, sizeof stream) != 0);
    close(fd);
    irx__keeper_empty(keeper);
    memset(keeper->bearers, 0, sizeof keeper->bearers);
    return 0;
}
