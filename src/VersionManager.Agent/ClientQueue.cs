using System.Net;
using System.Net.Sockets;
using VersionManager.Kernel.Sockets;
using static Tmds.Linux.LibC;

namespace VersionManager.Agent;

/// <summary>The clients that wait at a listener of the host, and the wake-up connection that makes the server's own listener
/// readable for them.</summary>
internal sealed class ClientQueue(SharedSocket listener, string target) : IDisposable
{
    public const int RetryMilliseconds = 10;

    // A guest whose server has crashed exits within this time, and its clients then wait for the next one.
    private const int RefusalMilliseconds = 1000;

    // Hooks and peers connect to the server's own listener, and must get their turn.
    private const int LongestRun = 32;

    private readonly EndPoint _target = target[0] == '/' ? new UnixDomainSocketEndPoint(target) : IPEndPoint.Parse(target);
    private SharedSocket? _wakeUp;
    private EndPoint? _wakeUpName;
    private EndPoint? _serverName;
    private long _nextAttempt;
    private long? _refusedSince;
    private int _run;

    // How many clients at the head of the queue have waited in a hold.
    private uint _held;

    public bool HasWakeUp => _wakeUp is not null;

    /// <summary>The descriptor after whose next event <see cref="Advance"/> has work; -1 while it waits to retry.</summary>
    public int Awaited => _wakeUp?.Descriptor ?? (Environment.TickCount64 < _nextAttempt ? -1 : listener.Descriptor);

    private ulong Inode => listener.Inode;

    /// <summary>Whether the clients belong to the server's listener with this name.</summary>
    public bool LeadsTo(EndPoint? name)
    {
        if (_target is not IPEndPoint own)
            return (_serverName ?? _target).Equals(name);
        return name is IPEndPoint { Address: var address } other
            && other.Port == own.Port
            && (address.Equals(own.Address) || address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any));
    }

    /// <summary>Records that the clients which wait now were held.</summary>
    public void EndHold()
    {
        // A Unix listener does not tell the length of its queue, so all count until it is empty.
        if (listener.IsReadable())
            _held = _target is IPEndPoint ? listener.Tcp.Unacknowledged : uint.MaxValue;
    }

    /// <summary>Takes over the held clients that an earlier order has left at the same listener.</summary>
    public void Continue(ClientQueue[] earlier) => _held = Array.Find(earlier, queue => queue.Inode == Inode)?._held ?? 0;

    /// <summary>Wakes the server for a client that has already left the queue.</summary>
    public void WakeAgain()
    {
        if (_wakeUp is null && Environment.TickCount64 >= _nextAttempt)
            Wake();
    }

    /// <summary>Wakes the server if a client waits.</summary>
    public void Advance()
    {
        if (_wakeUp?.IsReadable() == true)
        {
            // The server has closed its listener.
            CloseWakeUp();
            _nextAttempt = Environment.TickCount64 + RetryMilliseconds;
        }
        else if (_wakeUp is null && listener.IsReadable())
        {
            Wake();
        }
    }

    /// <summary>A TCP client that needs no wake-up connection, because the server is accepting anyway.</summary>
    public AcceptedSocket? TakeSpare()
    {
        if (_run >= LongestRun || listener.Tcp.Unacknowledged <= (HasWakeUp ? 1 : 0))
            return null;
        _run++;
        return Accept();
    }

    public bool IsWakeUp(AcceptedSocket connection) => HasWakeUp && _wakeUpName?.Equals(connection.Client) == true;

    /// <summary>Exchanges the server's end of the wake-up connection for a client, if one is left.</summary>
    public AcceptedSocket Exchange(AcceptedSocket wakeUp)
    {
        CloseWakeUp();
        _run = 0;
        if (Accept() is not { } client)
        {
            // A listener that the daemon has shut down stays readable.
            _nextAttempt = Environment.TickCount64 + RetryMilliseconds;
            return wakeUp;
        }

        wakeUp.Socket.Dispose();
        return client;
    }

    public void Dispose()
    {
        _wakeUp?.Dispose();
        listener.Dispose();
    }

    // A held client that has given up may have sent its request again, so the server must not execute the first.
    private AcceptedSocket? Accept()
    {
        while (listener.Accept() is { } client)
        {
            if (_held == 0)
                return client;
            _held = listener.IsReadable() ? _held - 1 : 0;
            if (!client.Socket.HasPeerClosed())
                return client;
            client.Socket.Abort();
        }

        return null;
    }

    private void Wake()
    {
        _wakeUp = SharedSocket.Create(_target.AddressFamily);
        // This makes the kernel give a Unix socket a name.
        if (_target is not IPEndPoint)
            _wakeUp?.Set(SOL_SOCKET, SO_PASSCRED, 1);
        int error = _wakeUp?.Connect(_target) ?? EAGAIN;
        if (error == 0)
        {
            (_wakeUpName, _serverName, _refusedSince) = (_wakeUp!.LocalName, _wakeUp.PeerName, null);
            return;
        }

        CloseWakeUp();
        long now = Environment.TickCount64;
        _nextAttempt = now + RetryMilliseconds;
        if (error == EAGAIN)
            return;
        _refusedSince ??= now;
        for (int count = 0; count < LongestRun && now - _refusedSince >= RefusalMilliseconds; count++)
            Accept()?.Socket.Abort();
    }

    private void CloseWakeUp()
    {
        _wakeUp?.Abort();
        _wakeUp = null;
    }
}
