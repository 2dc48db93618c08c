// Packets that bypass the node's rules: what they are known by, where they go, and what they count.

#pragma once

#include "kernel.bpf.h"
#include <linux/if_ether.h>
#include <linux/in.h>
#include <linux/ip.h>
#include <linux/tcp.h>

#define MAXIMAL_COUNTERS 65536

// Set in a usage key for packets that go to the guest.
#define TOWARDS_GUEST 0x100

// Set in a usage key for packets that nothing counts.
#define UNCOUNTED 0x200

// The parts of "ports", which are as on the wire.
#define SOURCE_PORT __constant_htonl(0xffff0000)
#define DESTINATION_PORT __constant_htonl(0x0000ffff)

#define IP_HEADER sizeof(struct ethhdr)
#define PORTS (IP_HEADER + sizeof(struct iphdr))

// Set by the daemon before the programs are attached: the mark that the rules give to offloaded packets.
volatile __u32 carried_mark;

// A flow, as its packets arrive; addresses and ports as on the wire.
struct flow_key {
    __u32 interface;
    __be32 source;
    __be32 destination;
    __u32 ports;
    __u32 protocol;
};

// The key by which packets are counted together. FlowCache.ReadUsage reads it.
struct usage_key {
    __u32 guest_interface;
    __be32 peer;
    __u32 protocol_and_direction;
};

struct usage {
    __u64 packets;
    __u64 bytes;
    __u64 streams;
};

enum way {
    TO_NETWORK,  // out of the interface
    TO_TAP,      // the same, to a guest
    TO_NAMESPACE // to the other end of a veth, in the guest's network namespace
};

// What becomes of a flow's packets.
struct path {
    __u32 interface;
    __u32 ports;
    struct usage_key usage;
    __u32 way;
    __u8 link_addresses[2 * ETH_ALEN];
};

// Packets and bytes carried. Its memory is allocated as it grows.
struct map usages SECTION("maps") = {
    .type = BPF_MAP_TYPE_HASH,
    .key_length = sizeof(struct usage_key),
    .value_length = sizeof(struct usage),
    .capacity = MAXIMAL_COUNTERS,
    .flags = BPF_F_NO_PREALLOC,
};

// False unless the packet is a whole IPv4 packet, without options, fragmentation or VLAN tag.
INLINE bool read_key(struct __sk_buff *skb, struct flow_key *key)
{
    void *data = (void *)(long)skb->data;
    void *end = (void *)(long)skb->data_end;
    struct iphdr *ip = data + IP_HEADER;
    __u32 *ports = (void *)(ip + 1);
    if (skb->protocol != __constant_htons(ETH_P_IP) || skb->vlan_present || (void *)(ports + 1) > end)
        return false;
    if (ip->version != 4 || ip->ihl != 5 || (ip->frag_off & __constant_htons(0x3fff)))
        return false;
    key->interface = skb->ifindex;
    key->source = ip->saddr;
    key->destination = ip->daddr;
    key->ports = *ports;
    key->protocol = ip->protocol;
    return true;
}

// Source and destination, exchanged.
INLINE __u32 exchanged(__u32 ports)
{
    return ports << 16 | ports >> 16;
}

// The key of the packets that answer a flow which takes a path.
INLINE struct flow_key answer_to(const struct flow_key *key, const struct path *path)
{
    return (struct flow_key){
        .interface = path->interface,
        .source = key->destination,
        .destination = key->source,
        .ports = exchanged(path->ports),
        .protocol = key->protocol,
    };
}

// Null where there is no room for another counter.
INLINE struct usage *usage_of(const struct path *path)
{
    struct usage *usage = map_lookup(&usages, &path->usage);
    if (usage)
        return usage;
    struct usage none = {};
    map_update(&usages, &path->usage, &none, BPF_NOEXIST);
    return map_lookup(&usages, &path->usage);
}

// Counts the packet, without its Ethernet header as nft does. False where there is no counter.
INLINE bool count(struct __sk_buff *skb, const struct path *path)
{
    if (path->usage.protocol_and_direction & UNCOUNTED)
        return true;
    struct usage *usage = usage_of(path);
    if (!usage)
        return false;
    __sync_fetch_and_add(&usage->packets, 1);
    __sync_fetch_and_add(&usage->bytes, skb->len - sizeof(struct ethhdr));
    return true;
}

INLINE void rewrite_ports(struct __sk_buff *skb, const struct flow_key *key, __u32 ports)
{
    // A client's ports stay as they are, and writing them may copy the packet's headers.
    if (ports == key->ports)
        return;
    if (key->protocol == IPPROTO_TCP)
        replace_checksum(skb, PORTS + offsetof(struct tcphdr, check), key->ports, ports, sizeof(ports));
    else // The checksum of a UDP header is its last field, and may be none.
        replace_checksum(skb, PORTS + 6, key->ports, ports, sizeof(ports) | BPF_F_MARK_MANGLED_0);
    store_bytes(skb, PORTS, &ports, sizeof(ports), 0);
}

INLINE int send_on(struct __sk_buff *skb, const struct path *path)
{
    skb->tc_index = 0;
    if (path->way == TO_NAMESPACE)
        return redirect_peer(path->interface, 0);
    store_bytes(skb, 0, path->link_addresses, sizeof(path->link_addresses), 0);
    skb->mark = carried_mark;
    return redirect(path->interface, 0);
}

// Passes the packet to the next program, and at last to the rules.
INLINE int pass(struct __sk_buff *skb)
{
    skb->tc_index = 0;
    return PASS;
}
