// What programs for the kernel's virtual machine begin with: its helper functions, and the declaration of maps.

#pragma once

#include <linux/bpf.h>
#include <stdbool.h>
#include <stddef.h>

#define SECTION(name) __attribute__((section(name), used))
#define INLINE static inline __attribute__((always_inline))

// Returned to pass a packet on to the next program, the next filter or the kernel: TCX_NEXT of linux/bpf.h from Linux 6.6 on, and
// TC_ACT_UNSPEC before.
#define PASS (-1)

// TCX_DROP and TC_ACT_SHOT.
#define DROP 2

static void *(*map_lookup)(void *map, const void *key) = (void *)BPF_FUNC_map_lookup_elem;
static long (*map_update)(void *map, const void *key, const void *value, __u64 flags) = (void *)BPF_FUNC_map_update_elem;
static long (*map_delete)(void *map, const void *key) = (void *)BPF_FUNC_map_delete_elem;
static long (*store_bytes)(struct __sk_buff *skb, __u32 offset, const void *from, __u32 length, __u64 flags) =
    (void *)BPF_FUNC_skb_store_bytes;
static long (*replace_checksum)(struct __sk_buff *skb, __u32 offset, __u64 from, __u64 to, __u64 flags) =
    (void *)BPF_FUNC_l4_csum_replace;
static long (*redirect)(__u32 interface, __u64 flags) = (void *)BPF_FUNC_redirect;
static long (*redirect_peer)(__u32 interface, __u64 flags) = (void *)BPF_FUNC_redirect_peer;
static long (*redirect_neighbour)(__u32 interface, void *hop, int length, __u64 flags) = (void *)BPF_FUNC_redirect_neigh;
static long (*find_route)(struct __sk_buff *skb, struct bpf_fib_lookup *route, int length, __u32 flags) =
    (void *)BPF_FUNC_fib_lookup;
static __u32 (*random_number)(void) = (void *)BPF_FUNC_get_prandom_u32;
static __u64 (*ticks)(void) = (void *)BPF_FUNC_jiffies64;
static __u64 (*nanoseconds)(void) = (void *)BPF_FUNC_ktime_get_ns;

// A map, as BpfObject reads it.
struct map {
    __u32 type;
    __u32 key_length;
    __u32 value_length;
    __u32 capacity;
    __u32 flags;
};
