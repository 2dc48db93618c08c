// A slow link between two interfaces: holds each packet that comes in by one, and lets it out by the other. Kernels without netem
// cannot do that themselves. A packet takes 0.1 ms longer than it should, and TCP gets 94 % of the rate: headers take the rest.
//     link INTERFACE INTERFACE FILE
// FILE has the delay in microseconds, the rate in bits a second (0 for no limit), and how many of a million packets are lost. At
// SIGHUP it is read again.

#define _GNU_SOURCE
#include <arpa/inet.h>
#include <err.h>
#include <errno.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <net/if.h>
#include <poll.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

// With the header by which the kernel passes on that a packet is several segments, or has no checksum yet.
enum { LONGEST = 70000, SECOND = 1000000000 };

// What waits for its turn to be sent at the link's rate: more is dropped, as by a router.
enum { LONGEST_QUEUE = SECOND / 5 };

struct packet {
    struct packet *next;
    int64_t due; // nanoseconds
    size_t length;
    char bytes[];
};

struct direction {
    int from, to;
    int64_t free; // when the last packet will have been sent
    struct packet *first, **last;
};

static int64_t delay, rate, lost;
static volatile sig_atomic_t is_changed = 1;

static void change(int signal)
{
    (void)signal;
    is_changed = 1;
}

static int64_t now(void)
{
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return (int64_t)time.tv_sec * SECOND + time.tv_nsec;
}

static void read_settings(const char *path)
{
    long long microseconds, bits, losses;
    FILE *file = fopen(path, "r");
    if (!file || fscanf(file, "%lld %lld %lld", &microseconds, &bits, &losses) != 3)
        errx(1, "%s does not have a delay, a rate and a loss", path);
    fclose(file);
    delay = microseconds * 1000;
    rate = bits;
    lost = losses;
}

static int open_interface(const char *name)
{
    int on = 1;
    int descriptor = socket(AF_PACKET, SOCK_RAW, 0);
    struct sockaddr_ll address = {
        .sll_family = AF_PACKET,
        .sll_protocol = htons(ETH_P_ALL),
        .sll_ifindex = (int)if_nametoindex(name),
    };
    if (descriptor < 0 || setsockopt(descriptor, SOL_PACKET, PACKET_IGNORE_OUTGOING, &on, sizeof(on)) ||
        setsockopt(descriptor, SOL_PACKET, PACKET_VNET_HDR, &on, sizeof(on)) ||
        bind(descriptor, (struct sockaddr *)&address, sizeof(address)))
        err(1, "%s", name);
    return descriptor;
}

static void take(struct direction *way)
{
    static char bytes[LONGEST];
    ssize_t length = recv(way->from, bytes, sizeof(bytes), MSG_DONTWAIT);
    if (length < 0 && errno != EAGAIN && errno != EINTR && errno != ENETDOWN)
        err(1, "receiving");
    int64_t arrived = now();
    if (way->free < arrived)
        way->free = arrived;
    if (length <= 0 || random() % 1000000 < lost || way->free - arrived > LONGEST_QUEUE)
        return;
    if (rate)
        way->free += length * 8 * SECOND / rate;
    struct packet *packet = malloc(sizeof(*packet) + length);
    if (!packet)
        return;
    *packet = (struct packet){.due = way->free + delay, .length = length};
    memcpy(packet->bytes, bytes, length);
    *way->last = packet;
    way->last = &packet->next;
}

// Sends what is due, and returns when the next packet is.
static int64_t send_due(struct direction *way)
{
    while (way->first && way->first->due <= now()) {
        struct packet *packet = way->first;
        // A full or absent receiver loses it, as on any link.
        (void)!send(way->to, packet->bytes, packet->length, MSG_DONTWAIT);
        way->first = packet->next;
        if (!way->first)
            way->last = &way->first;
        free(packet);
    }
    return way->first ? way->first->due : INT64_MAX;
}

int main(int count, char **arguments)
{
    if (count != 4)
        errx(2, "usage: link INTERFACE INTERFACE FILE");
    signal(SIGHUP, change);
    int one = open_interface(arguments[1]), other = open_interface(arguments[2]);
    struct direction ways[] = {{.from = one, .to = other}, {.from = other, .to = one}};
    ways[0].last = &ways[0].first;
    ways[1].last = &ways[1].first;
    while (1) {
        if (is_changed) {
            is_changed = 0;
            read_settings(arguments[3]);
        }
        int64_t next = send_due(&ways[0]), second = send_due(&ways[1]);
        if (second < next)
            next = second;
        int64_t wait = next == INT64_MAX ? SECOND : next - now();
        if (wait < 0)
            wait = 0;
        struct timespec timeout = {.tv_sec = wait / SECOND, .tv_nsec = wait % SECOND};
        struct pollfd events[] = {{.fd = one, .events = POLLIN}, {.fd = other, .events = POLLIN}};
        if (ppoll(events, 2, &timeout, NULL) < 0)
            continue;
        for (int i = 0; i < 2; i++)
            if (events[i].revents)
                take(&ways[i]);
    }
}
