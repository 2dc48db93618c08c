// Makes a packet arrive on an interface again (see PacketReplay.cs). The daemon runs this program; it is attached to nothing.

#include <linux/bpf.h>

static long (*clone_redirect)(struct __sk_buff *skb, __u32 interface, __u64 flags) = (void *)BPF_FUNC_clone_redirect;

// Set by the daemon before each run.
volatile __u32 interface;

__attribute__((section("tc/replay"), used)) int replay(struct __sk_buff *skb)
{
    return clone_redirect(skb, interface, BPF_F_INGRESS);
}
