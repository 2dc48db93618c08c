// Streams that the programs carry from the first segment to the last. Connection tracking does not know them: of the streams to a
// port, the rules see the first segment of one in a while (see FlowCache.cs).

#pragma once

#include "paths.bpf.h"

// Each stream has two.
#define MAXIMAL_WAYS 131072

// How far the sequence number of a reset may be from what the other end has acknowledged.
#define RESET_WINDOW (1 << 16)

// How long the next packets are treated like the last one that the kernel itself treated, in ticks. Set by the daemon before the
// programs are attached.
volatile __u32 lifetime;

// One way of a stream. CarriedStreams.cs reads it. The next daemon takes the map over, and with it the streams.
struct stream_way {
    __u64 seen;        // when a segment last came this way, in ticks
    __u64 fresh_until; // until when the path's link-layer addresses are good, in ticks; for paths to the network
    __u32 begin;       // the first sequence number of who opened the stream
    __u32 end;         // what acknowledges the end of this way
    __u32 received;    // what the last segment on this way acknowledged
    __u8 answered;     // the stream's first segment was answered
    __u8 ends;         // how many of the two ways have ended, as far as is known
    __u8 ended;        // this one has
    __u8 acknowledged; // and that was acknowledged
    struct path path;
};

struct map streams SECTION("maps") = {
    .type = BPF_MAP_TYPE_HASH,
    .key_length = sizeof(struct flow_key),
    .value_length = sizeof(struct stream_way),
    .capacity = MAXIMAL_WAYS,
    .flags = BPF_F_NO_PREALLOC,
};

// Until when, by the monotonic clock, a client's payload is dropped. The key is that of the guest's responses.
struct map draining SECTION("maps") = {
    .type = BPF_MAP_TYPE_HASH,
    .key_length = sizeof(struct flow_key),
    .value_length = sizeof(__u64),
    .capacity = MAXIMAL_WAYS / 2,
    .flags = BPF_F_NO_PREALLOC,
};

// Set by the daemon: the number of entries in that map, so that other times cost no lookup.
volatile __u32 draining_count;

INLINE bool is_draining(const struct flow_key *key, const struct path *path)
{
    if (!draining_count)
        return false;
    struct flow_key answer = answer_to(key, path);
    __u64 *until = map_lookup(&draining, &answer);
    return until && nanoseconds() < *until;
}

INLINE void forget_stream(const struct flow_key *key, const struct path *path)
{
    struct flow_key answer = answer_to(key, path);
    map_delete(&streams, &answer);
    map_delete(&streams, key);
}

// How answers go back to where the packet came from.
INLINE bool read_back(struct __sk_buff *skb, const struct flow_key *key, enum way way, struct path *back)
{
    struct ethhdr *link = (void *)(long)skb->data;
    if ((void *)(link + 1) > (void *)(long)skb->data_end)
        return false;
    back->interface = key->interface;
    back->ports = exchanged(key->ports);
    back->way = way;
    __builtin_memcpy(back->link_addresses, link->h_source, ETH_ALEN);
    __builtin_memcpy(back->link_addresses + ETH_ALEN, link->h_dest, ETH_ALEN);
    return true;
}

// Remembers how answers go back. A guest may know another stream with the same addresses and ports: a peer's guest and the peer's
// own programs have the same address, and choose their ports alone. Then this one comes to it from another port.
INLINE bool claim_answers(const struct flow_key *key, struct path *there, const struct stream_way *back)
{
    for (int attempt = 0; attempt < 8; attempt++) {
        struct flow_key answer = answer_to(key, there);
        if (!map_update(&streams, &answer, back, BPF_NOEXIST))
            return true;
        struct stream_way *other = map_lookup(&streams, &answer);
        // The same, whose end was not seen.
        if (there->way == TO_NETWORK || !other || other->path.ports == back->path.ports)
            return !map_update(&streams, &answer, back, BPF_ANY);
        there->ports = (there->ports & DESTINATION_PORT) | ((random_number() | __constant_htonl(0x80000000)) & SOURCE_PORT);
    }
    return false;
}

// Begins to carry the stream whose first segment has a key and a sequence number. False where there is no room.
INLINE bool open_stream(const struct flow_key *key, __u32 begin, struct path *there, __u64 fresh_until, const struct path *back)
{
    struct stream_way way = { .seen = ticks(), .begin = begin, .path = *back };
    way.path.usage = there->usage;
    way.path.usage.protocol_and_direction ^= TOWARDS_GUEST;
    if (!claim_answers(key, there, &way))
        return false;
    way.path = *there;
    way.fresh_until = fresh_until;
    if (!map_update(&streams, key, &way, BPF_ANY))
        return true;
    forget_stream(key, there);
    return false;
}

// Follows a stream from its beginning to its end. False where the segment belongs to a later one, which is not carried here.
INLINE bool follow(const struct flow_key *key, struct stream_way *way, const struct tcphdr *tcp, __u32 length)
{
    struct flow_key answer = answer_to(key, &way->path);
    struct stream_way *back = map_lookup(&streams, &answer);
    __u32 acknowledges = __builtin_bswap32(tcp->ack_seq);
    // An answer to the first segment acknowledges it, and perhaps the content that it had.
    bool is_later = tcp->syn && acknowledges - way->begin - 1 > 0xffff;
    bool is_reset = tcp->rst && back && __builtin_bswap32(tcp->seq) - back->received < RESET_WINDOW;
    if (!back || is_reset || is_later) {
        map_delete(&streams, &answer);
        map_delete(&streams, key);
        return !is_later;
    }
    if (tcp->rst) {
        // The segment may be forged (RFC 5961). If the stream goes on, its next segment shows that.
        way->ends = back->ends = 2;
        return true;
    }
    if (tcp->syn)
        way->answered = back->answered = 1;
    if (tcp->fin) {
        way->end = __builtin_bswap32(tcp->seq) + length + 1;
        way->ended = 1;
    }
    way->ends = back->ends = way->ended + back->ended;
    if (back->ended && (__s32)(acknowledges - back->end) >= 0)
        back->acknowledged = 1;
    if (way->acknowledged && back->acknowledged) {
        map_delete(&streams, &answer);
        map_delete(&streams, key);
    }
    return true;
}

// Of RFC 792: linux/icmp.h needs the headers of programs for processes.
struct icmp_error {
    __u8 type;
    __u8 code;
    __sum16 checksum;
    __be32 detail;
};

enum { DESTINATION_UNREACHABLE = 3, TIME_EXCEEDED = 11, PARAMETER_PROBLEM = 12 };

// Takes an error about a carried stream's segment to its sender: a host on the way may say that segments are too long. The error
// quotes the segment.
INLINE int arrive_error(struct __sk_buff *skb, const struct flow_key *key)
{
    const __u32 quoted_ports = PORTS + sizeof(struct icmp_error) + sizeof(struct iphdr);
    struct icmp_error *error = (void *)(long)skb->data + PORTS;
    struct iphdr *quoted = (void *)(error + 1);
    __u32 *ports = (void *)(quoted + 1);
    if ((void *)(ports + 1) > (void *)(long)skb->data_end || quoted->ihl != 5 || quoted->protocol != IPPROTO_TCP)
        return pass(skb);
    if (error->type != DESTINATION_UNREACHABLE && error->type != TIME_EXCEEDED && error->type != PARAMETER_PROBLEM)
        return pass(skb);
    struct flow_key answer = {
        .interface = key->interface,
        .source = quoted->daddr,
        .destination = quoted->saddr,
        .ports = exchanged(*ports),
        .protocol = IPPROTO_TCP,
    };
    struct stream_way *way = map_lookup(&streams, &answer);
    if (!way)
        return pass(skb);
    struct path path = way->path;
    __u32 sent = exchanged(path.ports);
    replace_checksum(skb, PORTS + offsetof(struct icmp_error, checksum), *ports, sent, sizeof(sent));
    store_bytes(skb, quoted_ports, &sent, sizeof(sent), 0);
    return send_on(skb, &path);
}
