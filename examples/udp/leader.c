/* The same as leader.mjs, in C: ./leader 7003 7001,7002,7003. With the library installed:
 * cc leader.c $(pkg-config --cflags --libs interrex) -o leader */
#include <arpa/inet.h>
#include <interrex.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>

static volatile sig_atomic_t is_over;

static void end(int signal)
{
    (void)signal;
    is_over = 1;
}

static struct sockaddr_in address_of(const char *port)
{
    return (struct sockaddr_in){.sin_family = AF_INET,
                                .sin_port = htons((uint16_t)atoi(port)),
                                .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
}

/* Sends what the election has to say, until it has stopped. */
static bool take_events(irx_election *election, int network, const char *self)
{
    irx_event *event;
    bool goes_on = true;
    while (irx_election_next_event(election, &event, 0) == 0) {
        if (event->kind == IRX_PACKET) {
            struct sockaddr_in to = address_of(event->to);
            sendto(network, event->data, event->length, 0, (struct sockaddr *)&to, sizeof to);
        } else if (event->kind == IRX_ELECTED) {
            printf("%s leads, term %llu\n", self, (unsigned long long)event->token.term);
            fflush(stdout);
        } else if (event->kind == IRX_WARNING || event->kind == IRX_ERROR) {
            fprintf(stderr, "%s\n", event->error.text);
        }
        goes_on = goes_on && event->kind != IRX_STOPPED;
        irx_event_free(event);
    }
    return goes_on;
}

static void take_packet(irx_election *election, int network)
{
    static char packet[65536];
    struct sockaddr_in from;
    socklen_t size = sizeof from;
    char name[8];
    ssize_t length =
        recvfrom(network, packet, sizeof packet, MSG_DONTWAIT, (struct sockaddr *)&from, &size);
    if (length > 0) {
        snprintf(name, sizeof name, "%d", ntohs(from.sin_port));
        irx_election_receive(election, name, packet, (size_t)length);
    }
}

int main(int argc, char **argv)
{
    if (argc != 3 && argc != 4) {
        return fprintf(stderr, "usage: leader PORT PORT,PORT,PORT [DIRECTORY]\n"), 2;
    }
    const char *self = argv[1];
    char url[1024];
    irx_error error;
    irx_election *election;
    struct sockaddr_in here = address_of(self);
    int network = socket(AF_INET, SOCK_DGRAM, 0);
    if (bind(network, (struct sockaddr *)&here, sizeof here) != 0) {
        return perror("bind"), 1;
    }
    signal(SIGTERM, end);

    irx_options *options = irx_options_new();
    irx_options_set(options, "name", "udp");
    irx_options_set(options, "label", self);
    snprintf(url, sizeof url, "host:%s?self=%s%s%s", argv[2], self, argv[3] ? "&dir=" : "",
             argv[3] ? argv[3] : "");
    if (irx_election_open(&election, url, options, &error) != 0) {
        return fprintf(stderr, "%s\n", error.text), 1;
    }
    irx_options_free(options);
    irx_election_start(election);

    struct pollfd ready[] = {{.fd = network, .events = POLLIN},
                             {.fd = irx_election_event_fd(election), .events = POLLIN}};
    for (bool stops = false; take_events(election, network, self);) {
        if (is_over && !stops) {
            stops = true;
            irx_election_stop(election);
        }
        poll(ready, 2, 100);
        take_packet(election, network);
    }
    irx_election_close(election);
}
