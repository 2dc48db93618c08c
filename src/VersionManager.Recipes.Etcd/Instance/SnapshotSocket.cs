using System.Net.Sockets;
using System.Text;
using VersionManager.Recipes.Etcd.Servers;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Etcd.Instance;

/// <summary>
/// Lets a hook write a version's incoming.db, although the older version's folder is read-only for it. The response is the
/// file's length, or the cause of a failure.
/// </summary>
internal sealed class SnapshotSocket(StateFolder state)
{
    private const int LongestPath = 107;

    /// <summary>Without the socket, whose path can be too long, the supervisor fetches the snapshot itself.</summary>
    public bool Exists => Fits && File.Exists(Address);

    private string Address => state["control/snapshot"];

    private bool Fits => Encoding.UTF8.GetByteCount(Address) <= LongestPath;

    /// <summary>Returns the number of bytes that arrived.</summary>
    public long Send(Action<Stream> write)
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            socket.Connect(new UnixDomainSocketEndPoint(Address));
            using var reader = new StreamReader(new NetworkStream(socket));
            write(reader.BaseStream);
            socket.Shutdown(SocketShutdown.Send);
            string response = reader.ReadToEnd();
            return long.TryParse(response, out long length)
                ? length
                : throw new IOException(response == "" ? "Its guest has stopped." : response);
        }
        catch (Exception error) when (error is SocketException or IOException)
        {
            throw new HookException($"Cannot store the snapshot in the target: {error.Message}");
        }
    }

    /// <summary>Each transfer is passed to <paramref name="enqueue"/>, so that it overlaps no other request.</summary>
    public void Listen(Action<Action> enqueue)
    {
        if (!Fits)
            return;
        var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint(Address));
        listener.Listen();
        new Thread(() =>
        {
            while (listener.Accept() is Socket client)
                enqueue(() => Attempt.Failure(() => Receive(client)));
        })
        {
            IsBackground = true,
        }.Start();
    }

    private void Receive(Socket client)
    {
        using var stream = new NetworkStream(client, ownsSocket: true) { ReadTimeout = 60_000 };
        long length = 0;
        string? failure = Attempt.Failure(() =>
        {
            state.RemoveLeftovers();
            // ext4 would write out a file that was opened with truncation.
            using var file = new FileStream(state["incoming.db"], FileMode.CreateNew);
            stream.CopyTo(file, 1 << 18);
            length = file.Length;
        });
        if (failure is not null)
            state.RemoveLeftovers();
        stream.CopyTo(Stream.Null);
        stream.Write(Encoding.UTF8.GetBytes(failure ?? $"{length}"));
    }
}
