using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Etcdserverpb;
using Google.Protobuf;
using VersionManager.Recipes.Etcd.Configuration;
using VersionManager.Recipes.Etcd.Servers;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Tests;

/// <summary>A real etcd with one member on loopback, empty or restored from a snapshot.</summary>
internal sealed class EtcdMember : IDisposable
{
    public const string Password = "example";

    private readonly string _folder = Directory.CreateTempSubdirectory("vmrecipe-etcd-").FullName;

    // Bound sockets that never listen keep other tests from being given these ports.
    private readonly Socket[] _ports = [ReservePort(), ReservePort()];
    private readonly Process _process;

    /// <summary>Uses the programs in the folder <paramref name="programs"/>, or else those on the path.</summary>
    public EtcdMember(string? programs, byte[]? snapshot = null)
    {
        (string client, string peer) = ($"http://{_ports[0].LocalEndPoint}", $"http://{_ports[1].LocalEndPoint}");
        string[] flags = ["--name=m", $"--data-dir={_folder}/data", $"--initial-advertise-peer-urls={peer}"];
        flags = [.. flags, $"--initial-cluster=m={peer}"];
        if (snapshot is not null)
        {
            File.WriteAllBytes($"{_folder}/db", snapshot);
            using Process restore = Start(
                Path.Join(programs, "etcdctl"),
                ["snapshot", "restore", $"{_folder}/db", "--skip-hash-check", .. flags]
            );
            restore.WaitForExit();
            Assert.True(restore.ExitCode == 0, File.ReadAllText($"{_folder}/log"));
        }
        string[] urls = [$"--listen-client-urls={client}", $"--advertise-client-urls={client}", $"--listen-peer-urls={peer}"];
        _process = Start(Path.Join(programs, "etcd"), [.. flags, .. urls, "--heartbeat-interval=10", "--election-timeout=50"]);
        Server = Connect();
        if (Attempt.Failure(() => Attempt.Require(Server.Barrier, "etcd did not start.", seconds: 120)) is not string cause)
            return;
        cause += File.ReadAllText($"{_folder}/log");
        Dispose();
        Assert.Fail(cause);
    }

    public Server Server { get; }

    public static RequestOp Put(string key, byte[]? value = null, long lease = 0) =>
        new()
        {
            RequestPut = new()
            {
                Key = ByteString.CopyFromUtf8(key),
                Value = ByteString.CopyFrom(value ?? []),
                Lease = lease,
            },
        };

    public static RequestOp Delete(string key) => new() { RequestDeleteRange = new() { Key = ByteString.CopyFromUtf8(key) } };

    /// <summary>Another client, for another thread.</summary>
    public Server Connect()
    {
        Dictionary<string, string> variables = new()
        {
            ["ETCD_CLIENT_PORT"] = $"{((IPEndPoint)_ports[0].LocalEndPoint!).Port}",
            ["ETCD_ROOT_PASSWORD"] = Password,
        };
        return new(new Options(new Hook(variables, TextWriter.Null), new()));
    }

    public byte[] Save()
    {
        using var snapshot = new MemoryStream();
        Snapshots.Save(Server, snapshot);
        return snapshot.ToArray();
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        foreach (IDisposable resource in (IDisposable[])[Server, _process, .. _ports])
            resource.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static Socket ReservePort()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return socket;
    }

    private Process Start(string program, string[] arguments) =>
        Process.Start("sh", ["-c", "ETCDCTL_API=3 exec \"$@\" >\"$0\" 2>&1", $"{_folder}/log", program, .. arguments]);
}

/// <summary>The writes of the tests.</summary>
internal static class EtcdWrites
{
    /// <summary>Makes one revision, and returns it.</summary>
    public static long Write(this Server server, params IEnumerable<RequestOp> changes) =>
        server
            .Session.Call((channel, call) => new KV.KVClient(channel).Txn(new() { Success = { changes } }, call), 60)
            .Header.Revision;

    public static void Compact(this Server server, long revision) =>
        server.Session.Call((channel, call) => new KV.KVClient(channel).Compact(new() { Revision = revision }, call), 60);

    public static void Grant(this Server server, long lease) =>
        server.Session.Call(
            (channel, call) => new Lease.LeaseClient(channel).LeaseGrant(new() { ID = lease, TTL = 3600 }, call),
            60
        );

    public static void Revoke(this Server server, long lease) =>
        server.Session.Call((channel, call) => new Lease.LeaseClient(channel).LeaseRevoke(new() { ID = lease }, call), 60);

    public static void Administer(this Server server, Func<Auth.AuthClient, Grpc.Core.CallOptions, object> change) =>
        server.Session.Call((channel, call) => change(new(channel), call), 60);
}
