using System.Net;
using System.Net.Sockets;
using VersionManager.Contracts.Control;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Handovers;

/// <summary>The guest starts as a replica. The host's server keeps running until the commit, at last on the spare port.</summary>
/// <param name="hook">The phase.</param>
/// <param name="sparePort">The plan's.</param>
/// <param name="host">Reads how to reach the host's server.</param>
/// <param name="addRecipeFiles">Prepares a folder for the guest's first start.</param>
internal sealed class ReplicatedImport(Hook hook, int sparePort, Func<HostClient> host, Action<StateFolder> addRecipeFiles)
    : ReplicatedHandover(hook, Kind)
{
    public const string Kind = "IMPORT";

    private StateFolder Incoming => new(HostPlan.IncomingFolder(Data));

    private HostClient Moved => host() with { Address = Binding.Loopback, Port = sparePort };

    public override void PrepareReplica() => addRecipeFiles(Incoming);

    public override void Replicate()
    {
        // The guest must not take the temporary settings for those of its release.
        Waiting.Until(() => HostFiles.Exists(Incoming.DeclaredUsers), TimeSpan.FromSeconds(60), "The guest has not started");
        new ReplicaLink(host(), InGuest(host())).Start();
    }

    public override void HandOver()
    {
        HostClient client = host();
        (HostClient previous, _) = new ReplicaLink(client with { CreateSocket = CreateAdmitted }, InGuest(client)).Promote(
            Fingerprint,
            hasOwnPrograms: false
        );
        previous.Call("CONFIG", "SET", "bind", Binding.Loopback, "port", $"{sparePort}");
        // Their waiting writes have not run.
        previous.Call("CLIENT", "KILL", "TYPE", "normal");
        previous.Call("CLIENT", "KILL", "TYPE", "pubsub");
    }

    public override void Retire()
    {
        if (IsListening(sparePort))
            ReplicaLink.Retire(Moved);
    }

    /// <summary>Gives the host's server its port and its writes back, if it runs.</summary>
    public void Recover()
    {
        HostClient client = host();
        if (IsListening(sparePort))
            ReplicaLink.Resume(Moved)?.Call("CONFIG", "SET", "bind", Setting("bind"), "port", $"{client.Port}");
        else if (IsListening(client.Port))
            ReplicaLink.Resume(client);
    }

    private bool IsListening(int port) => IsListening(Hook["VM_UNIT"], port);

    // The daemon lets a connection from this port pass the hold. A reset at its end frees the port for another attempt.
    private Socket CreateAdmitted()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { LingerState = new(true, 0) };
        socket.Bind(new IPEndPoint(IPAddress.Any, sparePort));
        return socket;
    }
}
