using System.ComponentModel;
using System.Diagnostics;
using System.Net;
using VersionManager.Contracts.Control;
using VersionManager.Guests;
using VersionManager.Kernel.Networking;
using VersionManager.Kernel.Sockets;

namespace VersionManager.ProxyService.Listeners;

/// <summary>One application's listeners on the host, and which agent has them. One caller at a time.</summary>
internal sealed class ApplicationListeners(Func<EndPoint, string?> targetOf) : IDisposable
{
    private static readonly TimeSpan QueueTimeout = TimeSpan.FromMilliseconds(500);

    // The agent may be accepting, and the next order is sent in any case.
    private static readonly (HostListener[], bool) Unknown = ([], true);

    private readonly List<HostListener> _open = [];
    private readonly Dictionary<AcceptingGuest, (HostListener[] Listeners, bool Accepts)> _orders = [];

    /// <summary>The listeners that should be open.</summary>
    public IReadOnlyList<WantedListener> Wanted { get; set; } = [];

    /// <summary>Why no agent could pass clients to its server, so that none may accept; null if one can.</summary>
    public string? Obstacle { get; set; }

    /// <summary>Why some of them serve nobody; null if all work.</summary>
    public string? Problem
    {
        get => Obstacle ?? field;
        private set;
    }

    /// <summary>The TCP ports of the missing ones. Another program may have one, and must not get its clients.</summary>
    public List<int> MissingPorts { get; } = [];

    /// <summary>The guest whose server gets the clients; null for none.</summary>
    public AcceptingGuest? Acceptor => _orders.FirstOrDefault(order => order.Value.Accepts).Key;

    public bool IsOpen(EndPoint name) => _open.Exists(each => each.Name.Equals(name)) && IsWanted(name);

    /// <summary>Takes over the listeners that an earlier daemon gave to an agent.</summary>
    public void Adopt(AcceptingGuest guest, Func<SharedSocket, bool> isOwn)
    {
        foreach ((_, SharedSocket socket) in ProcessSockets.Of(guest.Agent))
        {
            if (!socket.IsListening || !isOwn(socket) || socket.LocalName is not { } name)
                continue;
            _orders[guest] = Unknown;
            if (IsOpen(name))
                continue;
            _open.Add(new HostListener(new SharedSocket(DescriptorCalls.Duplicate(socket.Descriptor, 0)), name));
            Wanted = [.. Wanted, new(name)];
        }
    }

    /// <summary>Opens the wanted listeners that are missing. Their clients queue until an agent accepts them.</summary>
    public void OpenMissing()
    {
        Problem = null;
        MissingPorts.Clear();
        foreach (WantedListener wanted in Wanted)
        {
            if (wanted.MissingTarget is { } target)
                Problem = $"The clients at {wanted.Name} are disconnected until the server also listens at {target}.";
            try
            {
                if (_open.Find(each => each.Name.Equals(wanted.Name)) is { } present)
                    present.SetAccess(wanted);
                else if (HostListener.Open(wanted) is { } opened)
                    _open.Add(opened);
            }
            catch (Exception error) when (error is Win32Exception or IOException)
            {
                Problem = $"The host cannot listen at {wanted.Name}, so its clients wait ({error.Message}).";
                if (wanted.Name is IPEndPoint address)
                    MissingPorts.Add(address.Port);
            }
        }
    }

    /// <exception cref="RefusalException">There is a <see cref="Problem"/>.</exception>
    public void RequireOpen()
    {
        if (Problem is not null)
            throw new RefusalException(
                ProblemCode.HandoverBlocked,
                Problem,
                MissingPorts is [] ? null : "Stop any other program that has the port."
            );
    }

    /// <summary>Closes the other listeners, once the <see cref="Acceptor"/> has taken the clients in their queues.</summary>
    public void CloseUnwanted()
    {
        List<HostListener> unwanted = _open.FindAll(each => !IsWanted(each.Name));
        int[] ports = [.. unwanted.Select(each => each.Name).OfType<IPEndPoint>().Select(name => name.Port)];
        long start = Stopwatch.GetTimestamp();
        while (
            Acceptor is not null
            && Stopwatch.GetElapsedTime(start) < QueueTimeout
            && (HostSockets.HasHandshake(ports) || unwanted.Exists(each => each.Socket.IsReadable()))
        )
            Thread.Sleep(1);
        Close(unwanted);
    }

    /// <summary>Gives the listeners to one agent, and takes them from all others.</summary>
    /// <param name="holder">That agent's guest; null for none.</param>
    /// <param name="accepts">Whether its server gets the clients.</param>
    public void Assign(AcceptingGuest? holder, bool accepts)
    {
        accepts &= Obstacle is null;
        AcceptingGuest[] others = [.. _orders.Keys.Where(guest => guest != holder)];
        // In this order no two servers accept, and some agent always keeps the listeners open.
        foreach (AcceptingGuest guest in others.Where(guest => _orders[guest].Accepts))
            Order(guest, [.. _open], accepts: false);
        if (holder is not null)
            Order(holder, [.. _open], accepts);
        foreach (AcceptingGuest guest in others)
        {
            Order(guest, [], accepts: false);
            _orders.Remove(guest);
        }
    }

    /// <summary>The agent's copies stay open.</summary>
    public void Dispose() => _open.ForEach(listener => listener.Dispose());

    private bool IsWanted(EndPoint name) => Wanted.Any(each => each.Name.Equals(name));

    private void Close(List<HostListener> listeners)
    {
        listeners.ForEach(listener => listener.Close());
        _open.RemoveAll(listeners.Contains);
    }

    private void Order(AcceptingGuest guest, HostListener[] listeners, bool accepts)
    {
        (HostListener[] had, bool accepted) = _orders.GetValueOrDefault(guest, ([], false));
        if (accepted == accepts && had.SequenceEqual(listeners))
            return;
        _orders[guest] = (listeners, accepts);
        (SharedSocket, string)[] targets =
        [
            .. from listener in listeners
            let target = targetOf(listener.Name)
            where target is not null
            select (listener.Socket, target),
        ];
        if (guest.TryOrder(targets, accepts) || !(accepts || accepted))
            return;
        if (accepts)
        {
            _orders[guest] = Unknown;
            Problem = $"The agent of {guest.Key} does not respond, so its clients wait.";
            return;
        }

        // A frozen agent could accept a client when it thaws, so it keeps only dead listeners.
        _orders[guest] = ([], false);
        Close([.. _open]);
        OpenMissing();
    }
}
