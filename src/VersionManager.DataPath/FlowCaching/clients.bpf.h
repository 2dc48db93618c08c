// Clients' connections that are admitted one by one (see CachedClients.cs).

#pragma once

#include "streams.bpf.h"

#define AF_INET 2

// Set by the daemon: the mark that the rules give to such a connection's SYN.
volatile __u32 client_mark;

// When each client last connected to each guest, in ticks. The key is a struct usage_key.
struct map recent_clients SECTION("maps") = {
    .type = BPF_MAP_TYPE_LRU_HASH,
    .key_length = sizeof(struct usage_key),
    .value_length = sizeof(__u64),
    .capacity = 4096,
};

// Whether the route back to the client leaves by the interface on which its SYN arrived. Responses can take no other.
INLINE bool is_symmetric(struct __sk_buff *skb, const struct flow_key *syn)
{
    struct bpf_fib_lookup route = {
        .family = AF_INET,
        .l4_protocol = IPPROTO_TCP,
        .sport = syn->ports >> 16,
        .dport = syn->ports,
        .ifindex = skb->ifindex,
        .ipv4_src = syn->destination,
        .ipv4_dst = syn->source,
    };
    long result = find_route(skb, &route, sizeof(route), 0);
    return (result == BPF_FIB_LKUP_RET_SUCCESS || result == BPF_FIB_LKUP_RET_NO_NEIGH) && route.ifindex == syn->interface;
}

// Records a SYN that is leaving for a guest. False if its connection must stay with connection tracking.
INLINE bool admit_client(struct __sk_buff *skb, const struct flow_key *syn, struct path *there)
{
    if (syn->protocol != IPPROTO_TCP || there->way == TO_NETWORK || !is_symmetric(skb, syn))
        return false;
    __u64 now = ticks();
    map_update(&recent_clients, &there->usage, &now, BPF_ANY);
    there->usage.protocol_and_direction |= UNCOUNTED;
    return true;
}
