using System.Net.Sockets;
using System.Runtime.InteropServices;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Hosts;

/// <summary>Lets the service's client log in as the system's root, whom a server recognizes by who has connected.</summary>
public static class RootSocket
{
    /// <summary>Whether a server of the service's account listens at a path.</summary>
    public static bool IsServed(string path)
    {
        try
        {
            Connect(path).Dispose();
            return true;
        }
        catch (HookException)
        {
            return false;
        }
    }

    /// <summary>Connects as root, and calls a client with the path of a private socket that leads to that connection.</summary>
    /// <exception cref="HookException">No server of the service's account listens there.</exception>
    public static T Lend<T>(string path, Func<string, T> client) =>
        HostFiles.WithTemporaryFolder(folder =>
        {
            using Socket server = Connect(path);
            using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            listener.Bind(new UnixDomainSocketEndPoint($"{folder}/socket"));
            listener.Listen();
            // It ends when the sockets are closed, and the client reports any failure.
            _ = RelayAsync(listener, server);
            return client($"{folder}/socket");
        });

    // Other sockets, such as systemd's, would obey root.
    private static Socket Connect(string path)
    {
        const int SocketLevel = 1,
            PeerCredentials = 17;
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            Identity.AsRoot(() => socket.Connect(new UnixDomainSocketEndPoint(path)));
            Span<uint> peer = stackalloc uint[3];
            socket.GetRawSocketOption(SocketLevel, PeerCredentials, MemoryMarshal.AsBytes(peer));
            return peer[1] == Identity.ServiceUser ? socket : throw new IOException("Another user's program listens there");
        }
        catch (Exception error) when (error is SocketException or IOException or ArgumentException)
        {
            socket.Dispose();
            throw new HookException($"Cannot connect to {path}: {error.Message}.");
        }
    }

    private static async Task RelayAsync(Socket listener, Socket server)
    {
        using Socket client = await listener.AcceptAsync();
        await using NetworkStream inner = new(client),
            outer = new(server);
        await Task.WhenAny(inner.CopyToAsync(outer), outer.CopyToAsync(inner));
    }
}
