// Flows over IPv6 between guests of two nodes. Each packet says its version in its flow label, so no packet has to meet the
// rules first. Those do the same where these programs are not (see Ip6RuleScript.cs).

#pragma once

#include "streams.bpf.h"
#include <linux/in6.h>
#include <linux/ipv6.h>

#define LABEL __constant_htonl(0x000fffff)

// The first label of ordinary flows (FlowLabel.cs).
#define FIRST_ORDINARY 0x80000

// How long an answer may take to a datagram that came without a version: 3 minutes, as in the rules.
#define PLAIN_LIFETIME (180ULL * 1000 * 1000 * 1000)

// Set by the daemon: the interface that leads to the other nodes.
volatile __u32 uplink;

// A node. LabelledFlows.cs writes it, and the next two.
struct labelled_host {
    __u64 open_until; // until when guests may open flows to it, by the monotonic clock
    __be32 node;      // its IPv4 address
    __u32 is_own;
    __u64 fresh_until; // until when the next are good, in ticks
    __u8 link_addresses[2 * ETH_ALEN];
    __u32 unused;
};

// A managed port: for what comes from a guest, of the guest's link, and for what comes from a node, of a version. With neither,
// of any guest.
struct labelled_port {
    __u32 interface;
    __u32 label;
    __be16 port;
    __u16 protocol;
};

struct labelled_guest {
    __u32 interface;
    __u32 label;
    __u32 is_ready;
};

// A flow from another node to a managed port.
struct incoming_flow {
    struct in6_addr client;
    __be16 client_port;
    __be16 port;
};

struct map labelled_hosts SECTION("maps") = {
    .type = BPF_MAP_TYPE_HASH,
    .key_length = sizeof(struct in6_addr),
    .value_length = sizeof(struct labelled_host),
    .capacity = 16384,
    .flags = BPF_F_NO_PREALLOC,
};

struct map labelled_ports SECTION("maps") = {
    .type = BPF_MAP_TYPE_HASH,
    .key_length = sizeof(struct labelled_port),
    .value_length = sizeof(struct labelled_guest),
    .capacity = 262144,
    .flags = BPF_F_NO_PREALLOC,
};

// Until when a program of another node's host, which is a client, may get responses to its datagram.
struct map plain_datagrams SECTION("maps") = {
    .type = BPF_MAP_TYPE_LRU_HASH,
    .key_length = sizeof(struct incoming_flow),
    .value_length = sizeof(__u64),
    .capacity = 65536,
};

// The labels of TCP connections that guests of other nodes opened, for the responses. Only a cache: the rules decide on the rest.
struct map accepted_labels SECTION("maps") = {
    .type = BPF_MAP_TYPE_LRU_HASH,
    .key_length = sizeof(struct incoming_flow),
    .value_length = sizeof(__u32),
    .capacity = 16384,
};

struct labelled_packet {
    struct in6_addr source;
    struct in6_addr destination;
    __be32 head; // version, traffic class and flow label
    __be16 source_port;
    __be16 destination_port;
    __u16 protocol;
    bool is_first; // of a stream
};

INLINE bool read_labelled(struct __sk_buff *skb, struct labelled_packet *packet)
{
    void *end = (void *)(long)skb->data_end;
    struct ipv6hdr *ip = (void *)(long)skb->data + IP_HEADER;
    struct tcphdr *tcp = (void *)(ip + 1);
    // The ports are at the same place in both protocols.
    if (skb->vlan_present || (void *)tcp + 2 * sizeof(__be16) > end)
        return false;
    packet->source = ip->saddr;
    packet->destination = ip->daddr;
    packet->head = *(__be32 *)ip;
    packet->protocol = ip->nexthdr;
    packet->source_port = tcp->source;
    packet->destination_port = tcp->dest;
    packet->is_first = false;
    if (packet->protocol == IPPROTO_UDP)
        return true;
    if (packet->protocol != IPPROTO_TCP || (void *)(tcp + 1) > end)
        return false;
    packet->is_first = tcp->syn && !tcp->ack;
    return true;
}

INLINE bool count_labelled(struct __sk_buff *skb, const struct labelled_packet *packet, __u32 guest, __be32 node, __u32 direction)
{
    struct path path = {
        .usage = {.guest_interface = guest, .peer = node, .protocol_and_direction = packet->protocol + direction},
    };
    return count(skb, &path);
}

// The label with which a guest's packet goes to a node; 0 where the rules shall decide.
INLINE __u32 label_of(const struct __sk_buff *skb, const struct labelled_packet *packet, const struct labelled_host *host)
{
    struct labelled_port port = {.interface = skb->ifindex, .port = packet->destination_port, .protocol = packet->protocol};
    struct labelled_guest *to = map_lookup(&labelled_ports, &port);
    bool is_stream = packet->protocol == IPPROTO_TCP;
    port.port = packet->source_port;
    struct labelled_guest *from = is_stream && to ? 0 : map_lookup(&labelled_ports, &port);
    struct incoming_flow question = {
        .client = packet->destination,
        .client_port = packet->destination_port,
        .port = packet->source_port,
    };
    if (from && !is_stream) {
        __u64 *until = map_lookup(&plain_datagrams, &question);
        if (until && nanoseconds() < *until)
            return 0;
    }
    if (to)
        return (is_stream && !packet->is_first) || nanoseconds() < host->open_until ? to->label : 0;
    if (!from)
        return 0;
    // A response on a connection has the label of the request. Not every kernel reflects it.
    if (!is_stream || __constant_ntohl(packet->head & LABEL) == from->label)
        return from->label;
    __u32 *accepted = map_lookup(&accepted_labels, &question);
    return accepted && *accepted == from->label ? from->label : 0;
}

INLINE void remember_label(const struct incoming_flow *connection, __u32 label)
{
    __u32 *known = map_lookup(&accepted_labels, connection);
    if (!known || *known != label)
        map_update(&accepted_labels, connection, &label, BPF_ANY);
}

INLINE int labelled_from_guest(struct __sk_buff *skb, const struct labelled_packet *packet)
{
    struct labelled_host *host = map_lookup(&labelled_hosts, &packet->destination);
    if (!host || host->is_own)
        return pass(skb);
    __u32 label = label_of(skb, packet, host);
    if (!label || !count_labelled(skb, packet, skb->ifindex, host->node, 0))
        return pass(skb);
    __be32 head = (packet->head & ~LABEL) | __constant_htonl(label);
    if (head != packet->head)
        store_bytes(skb, IP_HEADER, &head, sizeof(head), 0);
    bool is_fresh = ticks() <= host->fresh_until;
    // Has the link-layer addresses that the kernel finds remembered, when the packet leaves.
    skb->tc_index = !is_fresh;
    if (!is_fresh)
        return redirect_neighbour(uplink, 0, 0, 0);
    store_bytes(skb, 0, host->link_addresses, sizeof(host->link_addresses), 0);
    return redirect(uplink, 0);
}

// Remembers the link-layer addresses of a packet that goes to a node.
INLINE int leave_labelled(struct __sk_buff *skb)
{
    struct labelled_packet packet;
    struct ethhdr *link = (void *)(long)skb->data;
    if (!read_labelled(skb, &packet) || (void *)(link + 1) > (void *)(long)skb->data_end)
        return PASS;
    struct labelled_host *host = map_lookup(&labelled_hosts, &packet.destination);
    if (host) {
        __builtin_memcpy(host->link_addresses, link, sizeof(host->link_addresses));
        host->fresh_until = ticks() + lifetime;
    }
    return PASS;
}

INLINE int labelled_from_node(struct __sk_buff *skb, const struct labelled_packet *packet)
{
    struct labelled_host *from = map_lookup(&labelled_hosts, &packet->source);
    struct labelled_host *to = map_lookup(&labelled_hosts, &packet->destination);
    if (!from || from->is_own || !to || !to->is_own)
        return pass(skb);
    __u32 label = __constant_ntohl(packet->head & LABEL);
    struct labelled_port port = {.label = label, .port = packet->destination_port, .protocol = packet->protocol};
    struct labelled_guest *guest = map_lookup(&labelled_ports, &port);
    struct incoming_flow question = {
        .client = packet->source,
        .client_port = packet->source_port,
        .port = packet->destination_port,
    };
    if (guest && packet->protocol == IPPROTO_TCP)
        remember_label(&question, label);
    else if (packet->is_first)
        map_delete(&accepted_labels, &question);
    if (!guest) {
        port.port = packet->source_port;
        guest = map_lookup(&labelled_ports, &port);
    }
    if (guest && (guest->is_ready || !packet->is_first) &&
        count_labelled(skb, packet, guest->interface, from->node, TOWARDS_GUEST)) {
        skb->tc_index = 0;
        return redirect_peer(guest->interface, 0);
    }
    port.label = 0;
    port.port = packet->destination_port;
    if (label >= FIRST_ORDINARY && packet->protocol == IPPROTO_UDP && map_lookup(&labelled_ports, &port)) {
        __u64 until = nanoseconds() + PLAIN_LIFETIME;
        map_update(&plain_datagrams, &question, &until, BPF_ANY);
    }
    return pass(skb);
}

INLINE int arrive_labelled(struct __sk_buff *skb, enum way back)
{
    struct labelled_packet packet;
    if (back == TO_TAP || !read_labelled(skb, &packet))
        return pass(skb);
    return back == TO_NETWORK ? labelled_from_node(skb, &packet) : labelled_from_guest(skb, &packet);
}
