// The programs of the flow cache (see FlowCache.cs). "arrive" gets every packet of an interface before routing and the node's
// rules, "leave" every packet that goes out. Built for the kernel's virtual machine by the project file.

#include "clients.bpf.h"
#include "labels.bpf.h"

#define MAXIMAL_FLOWS 32768

// The /24 with the addresses that guests see for the programs of their own node (WellKnown.cs).
#define OWN_NODE __constant_htonl(0xa9fe4d00)

// Set by the daemon: flows of another generation are no longer valid.
volatile __u32 generation;

// What the rules did with a packet.
struct flow {
    __u64 until;
    __u32 generation;
    struct path path;
};

// The packet that is passing through the kernel; it carries the same number.
struct pending {
    struct flow_key key;
    __u32 generation;
    __u32 number;
    __u32 is_carried; // it is of a carried stream, and only asks for link-layer addresses
    struct path back;
};

// Flows of datagrams, and the beginnings of streams, for which the source port is 0. The least recently used are evicted first.
struct map flows SECTION("maps") = {
    .type = BPF_MAP_TYPE_LRU_HASH,
    .key_length = sizeof(struct flow_key),
    .value_length = sizeof(struct flow),
    .capacity = MAXIMAL_FLOWS,
};

// One element for each CPU, which has one packet at a time in the kernel.
struct map pendings SECTION("maps") = {
    .type = BPF_MAP_TYPE_PERCPU_ARRAY,
    .key_length = sizeof(__u32),
    .value_length = sizeof(struct pending),
    .capacity = 1,
};

// What the rules did lately with such packets; null where the next one shall meet them.
INLINE struct flow *find_flow(const struct flow_key *key)
{
    struct flow *flow = map_lookup(&flows, key);
    return flow && flow->generation == generation && ticks() <= flow->until ? flow : 0;
}

// Numbers the packet, so that it is known when it leaves.
INLINE bool note(struct __sk_buff *skb, const struct flow_key *key, enum way back, bool is_carried)
{
    __u32 first = 0;
    struct pending *pending = map_lookup(&pendings, &first);
    if (!pending || !read_back(skb, key, back, &pending->back))
        return false;
    pending->key = *key;
    pending->generation = generation;
    pending->is_carried = is_carried;
    __u32 number = (pending->number + 1) & 0xffff;
    pending->number = number ? number : 1;
    skb->tc_index = pending->number;
    return true;
}

INLINE int meet_rules(struct __sk_buff *skb, const struct flow_key *key, enum way back)
{
    return note(skb, key, back, false) ? PASS : pass(skb);
}

INLINE int arrive_datagram(struct __sk_buff *skb, const struct flow_key *key, enum way back)
{
    struct flow *flow = find_flow(key);
    if (!flow || !count(skb, &flow->path))
        return meet_rules(skb, key, back);
    rewrite_ports(skb, key, flow->path.ports);
    return send_on(skb, &flow->path);
}

// The first segment of a stream goes where the rules sent that of another one to the same port.
INLINE int arrive_first(struct __sk_buff *skb, const struct flow_key *key, enum way way, __u32 begin)
{
    struct path there, back;
    struct stream_way *earlier = map_lookup(&streams, key);
    bool is_repeated = earlier && earlier->begin == begin;
    // Where a stream is open, only who has it can tell a new stream from a forged segment (RFC 5961).
    if (earlier && earlier->answered && (is_repeated || earlier->ends < 2)) {
        there = earlier->path;
    } else {
        // What nobody answered may have gone where the rules no longer lead.
        if (earlier) {
            there = earlier->path;
            forget_stream(key, &there);
        }
        struct flow_key port = *key;
        port.ports &= DESTINATION_PORT;
        struct flow *flow = find_flow(&port);
        if (!flow)
            return meet_rules(skb, key, way);
        there = flow->path;
        there.ports |= key->ports & SOURCE_PORT;
        if (!read_back(skb, key, way, &back) || !open_stream(key, begin, &there, flow->until, &back))
            return pass(skb);
        struct usage *usage = usage_of(&there);
        if (usage && !is_repeated)
            __sync_fetch_and_add(&usage->streams, 1);
    }
    count(skb, &there);
    rewrite_ports(skb, key, there.ports);
    return send_on(skb, &there);
}

INLINE int arrive_segment(struct __sk_buff *skb, const struct flow_key *key, enum way back)
{
    struct iphdr *ip = (void *)(long)skb->data + IP_HEADER;
    struct tcphdr *tcp = (void *)(ip + 1);
    if ((void *)(tcp + 1) > (void *)(long)skb->data_end)
        return pass(skb);
    if (tcp->syn && !tcp->ack)
        return arrive_first(skb, key, back, __builtin_bswap32(tcp->seq));
    struct stream_way *way = map_lookup(&streams, key);
    if (!way)
        return pass(skb);
    struct path path = way->path;
    __u64 now = ticks();
    bool is_fresh = path.way != TO_NETWORK || now <= way->fresh_until;
    way->seen = now;
    if (!tcp->rst)
        way->received = __builtin_bswap32(tcp->ack_seq);
    __u32 length = __builtin_bswap16(ip->tot_len) - sizeof(*ip) - tcp->doff * 4;
    if (length && is_draining(key, &path))
        return DROP;
    if ((tcp->syn || tcp->fin || tcp->rst || way->ends) && !follow(key, way, tcp, length))
        return pass(skb);
    count(skb, &path);
    rewrite_ports(skb, key, path.ports);
    if (is_fresh || !note(skb, key, back, true))
        return send_on(skb, &path);
    return redirect_neighbour(path.interface, 0, 0, 0);
}

INLINE int arrive(struct __sk_buff *skb, enum way back)
{
    struct flow_key key;
    if (skb->protocol == __constant_htons(ETH_P_IPV6))
        return arrive_labelled(skb, back);
    if (!read_key(skb, &key) || (key.destination & __constant_htonl(0xffffff00)) == OWN_NODE)
        return pass(skb);
    switch (key.protocol) {
    case IPPROTO_TCP:
        return arrive_segment(skb, &key, back);
    case IPPROTO_UDP:
        return arrive_datagram(skb, &key, back);
    case IPPROTO_ICMP:
        return arrive_error(skb, &key);
    default:
        return pass(skb);
    }
}

SECTION("tc/arrive_network")
int arrive_network(struct __sk_buff *skb)
{
    return arrive(skb, TO_NETWORK);
}

SECTION("tc/arrive_tap")
int arrive_tap(struct __sk_buff *skb)
{
    return arrive(skb, TO_TAP);
}

SECTION("tc/arrive_namespace")
int arrive_namespace(struct __sk_buff *skb)
{
    return arrive(skb, TO_NAMESPACE);
}

// The link-layer addresses that the kernel found are good for the next segments of the stream.
INLINE int renew(struct __sk_buff *skb, const struct flow_key *key, const struct ethhdr *link)
{
    struct stream_way *way = map_lookup(&streams, key);
    if (way) {
        __builtin_memcpy(way->path.link_addresses, link, sizeof(way->path.link_addresses));
        way->fresh_until = ticks() + lifetime;
    }
    skb->mark = carried_mark;
    return PASS;
}

// If the rules marked the packet noted last as offloaded, what they did with it is done with the next ones, too.
INLINE int leave(struct __sk_buff *skb, enum way way)
{
    struct flow_key left;
    __u32 first = 0;
    if (!skb->tc_index)
        return PASS;
    if (way == TO_NETWORK && skb->protocol == __constant_htons(ETH_P_IPV6))
        return leave_labelled(skb);
    if (!read_key(skb, &left))
        return PASS;
    struct pending *pending = map_lookup(&pendings, &first);
    struct ethhdr *link = (void *)(long)skb->data;
    if (!pending || pending->number != skb->tc_index || (void *)(link + 1) > (void *)(long)skb->data_end)
        return PASS;
    struct flow_key came = pending->key;
    if (came.source != left.source || came.destination != left.destination || came.protocol != left.protocol)
        return PASS;
    if (pending->is_carried)
        return renew(skb, &came, link);
    bool is_client = skb->mark == client_mark && pending->generation == generation;
    if ((!is_client && skb->mark != carried_mark) || came.interface != skb->ingress_ifindex)
        return PASS;

    bool to_guest = way != TO_NETWORK;
    struct flow flow = {
        .until = ticks() + lifetime,
        .generation = pending->generation,
        .path =
            {
                .interface = skb->ifindex,
                .ports = left.ports,
                .usage =
                    {
                        .guest_interface = to_guest ? skb->ifindex : came.interface,
                        .peer = to_guest ? left.source : left.destination,
                        .protocol_and_direction = left.protocol + (to_guest ? TOWARDS_GUEST : 0),
                    },
                .way = way,
            },
    };
    __builtin_memcpy(flow.path.link_addresses, link, sizeof(flow.path.link_addresses));
    if (is_client && !admit_client(skb, &came, &flow.path))
        return PASS;
    if (came.protocol == IPPROTO_TCP) {
        struct tcphdr *tcp = (void *)(long)skb->data + PORTS;
        if ((void *)(tcp + 1) > (void *)(long)skb->data_end)
            return PASS;
        if (open_stream(&came, __builtin_bswap32(tcp->seq), &flow.path, flow.until, &pending->back) &&
            flow.path.ports != left.ports)
            rewrite_ports(skb, &left, flow.path.ports);
        came.ports &= DESTINATION_PORT;
        flow.path.ports &= DESTINATION_PORT;
    }
    if (!is_client)
        map_update(&flows, &came, &flow, BPF_ANY);
    return PASS;
}

SECTION("tc/leave_network")
int leave_network(struct __sk_buff *skb)
{
    return leave(skb, TO_NETWORK);
}

SECTION("tc/leave_tap")
int leave_tap(struct __sk_buff *skb)
{
    return leave(skb, TO_TAP);
}

SECTION("tc/leave_namespace")
int leave_namespace(struct __sk_buff *skb)
{
    return leave(skb, TO_NAMESPACE);
}
