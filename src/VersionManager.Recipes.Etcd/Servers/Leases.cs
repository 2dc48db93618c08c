using System.Security.Cryptography;
using System.Text;
using Etcdserverpb;
using Grpc.Core;
using VersionManager.Recipes.Etcd.Configuration;

namespace VersionManager.Recipes.Etcd.Servers;

/// <summary>Keeps leases alive while their owners are paused, and detects those that have expired.</summary>
internal static class Leases
{
    /// <summary>Summarizes what can change in a cluster without clients: leases expire, and their keys are deleted.</summary>
    public static string ReadFingerprint(this Server server)
    {
        LeaseLeasesResponse list = List(server);
        byte[] hash = SHA256.HashData(Encoding.ASCII.GetBytes(string.Join(' ', list.Leases.Select(lease => lease.ID).Order())));
        return $"revision {list.Header.Revision}, leases {Convert.ToHexStringLower(hash)[..16]}";
    }

    /// <summary>Only the leader expires leases, so this does nothing on a follower.</summary>
    public static void RenewLeases(this Server server)
    {
        StatusResponse status = server.ReadStatus();
        if (status.Leader != status.Header.MemberId || List(server).Leases is not { Count: > 0 } leases)
            return;
        server.Session.Call((channel, call) => RenewAsync(new(channel), call, [.. leases]).GetAwaiter().GetResult(), seconds: 30);
    }

    /// <summary>Renews in the background until cancelled. Errors are expected while the target restarts.</summary>
    public static void Hold(Options options, string host, CancellationToken cancellation) =>
        new Thread(() =>
        {
            using var server = new Server(options, host);
            for (Thread.Sleep(500); !cancellation.IsCancellationRequested; Thread.Sleep(500))
                _ = Attempt.Failure(server.RenewLeases);
        })
        {
            IsBackground = true,
        }.Start();

    private static LeaseLeasesResponse List(Server server) =>
        server.Session.Call((channel, call) => new Lease.LeaseClient(channel).LeaseLeases(new(), call));

    private static async Task<int> RenewAsync(Lease.LeaseClient client, CallOptions call, List<LeaseStatus> leases)
    {
        using AsyncDuplexStreamingCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> stream = client.LeaseKeepAlive(call);
        // A failed write also ends the responses, with its cause.
        _ = Task.Run(async () =>
        {
            foreach (LeaseStatus lease in leases)
                await stream.RequestStream.WriteAsync(new() { ID = lease.ID });
        });
        int renewed = 0;
        while (renewed < leases.Count && await stream.ResponseStream.MoveNext())
            renewed++;
        return renewed;
    }
}
