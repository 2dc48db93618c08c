using System.Net;
using System.Text.Json;
using Tmds.Linux;
using VersionManager.Guests.Protocol;
using VersionManager.Kernel.Sockets;
using static Tmds.Linux.LibC;

namespace VersionManager.Agent;

/// <summary>Answers the server's accept calls with clients of the host's listeners (docs/internals/client-connections.md). A
/// client stays in the host's queue until the server asks for it, so a pause or a crash loses none.</summary>
internal sealed class ClientFeeder(AcceptInterceptor calls, SharedSocket channel)
{
    // By the name of the server's listener. The server repeats a call that a signal has cancelled.
    private readonly Dictionary<EndPoint, AcceptedSocket> _undelivered = [];
    private ClientQueue[] _queues = [];
    private bool _accepts;

    /// <summary>Serves the processes that this thread starts from now on. Hooks are started by other threads.</summary>
    public static void Start()
    {
        (SharedSocket own, SharedSocket daemons) = SocketMessages.CreatePair();
        using (daemons)
        {
            if (DescriptorCalls.Duplicate(daemons.Descriptor, ListenerOrder.Channel) != ListenerOrder.Channel)
                throw new IOException("The agent cannot open its channel for the host's listeners.");
        }

        // A thread inherits the filter of its creator, and the feeder's own calls must not wait for the feeder.
        var installed = new TaskCompletionSource<AcceptInterceptor>();
        AgentThread.Start("clients", () => new ClientFeeder(installed.Task.Result, own).Run());
        installed.SetResult(AcceptInterceptor.Install());
    }

    /// <summary>Returns when no process has the filter any more.</summary>
    public void Run()
    {
        AcceptInterceptor.BlockSignals();
        while (true)
        {
            ClientQueue[] open = _accepts ? _queues : [];
            // After EMFILE, the server accepts again only if its listener is readable.
            foreach (EndPoint name in _undelivered.Keys)
                Array.Find(open, queue => queue.LeadsTo(name))?.WakeAgain();
            pollfd[] events = Wait([channel.Descriptor, calls.Descriptor, .. Array.ConvertAll(open, queue => queue.Awaited)]);
            if (events[0].revents != 0)
            {
                ApplyOrder();
                continue;
            }

            if ((events[1].revents & POLLHUP) != 0)
                break;
            if ((events[1].revents & POLLIN) != 0 && calls.Receive() is { } call)
                Answer(call, open);
            for (int index = 0; index < open.Length; index++)
                if (events[index + 2].revents != 0)
                    open[index].Advance();
        }

        Array.ForEach(_queues, queue => queue.Dispose());
        channel.Dispose();
    }

    private static unsafe pollfd[] Wait(int[] descriptors)
    {
        pollfd[] events = Array.ConvertAll(descriptors, descriptor => new pollfd { fd = descriptor, events = POLLIN });
        fixed (pollfd* first = events)
            _ = poll(first, (uint)events.Length, descriptors.Contains(-1) ? ClientQueue.RetryMilliseconds : -1);
        return events;
    }

    private static AcceptedSocket? Take(SharedSocket? readable, ClientQueue[] queues)
    {
        foreach (ClientQueue queue in queues)
            if (queue.TakeSpare() is { } client)
                return client;
        if (!queues.Any(queue => queue.HasWakeUp) || readable?.Accept() is not { } own)
            return null;
        return Array.Find(queues, queue => queue.IsWakeUp(own))?.Exchange(own) ?? own;
    }

    private void Answer(AcceptCall call, ClientQueue[] open)
    {
        using SharedSocket? listener = call.CopyListener();
        if (listener?.LocalName is not { } name)
        {
            calls.Continue(call);
            return;
        }

        bool isReadable = listener.IsReadable();
        if (!_undelivered.Remove(name, out AcceptedSocket? connection))
            connection = Take(isReadable ? listener : null, Array.FindAll(open, queue => queue.LeadsTo(name)));
        if (connection is not null)
            Deliver(call, name, connection);
        else if (isReadable || listener.IsBlocking)
            calls.Continue(call);
        else
            // The kernel would execute the call a moment later, and might find a new wake-up connection.
            calls.Fail(call, EAGAIN);
    }

    private void Deliver(AcceptCall call, EndPoint listener, AcceptedSocket connection)
    {
        if (calls.TryReturn(call, connection))
            connection.Socket.Dispose();
        else
            _undelivered[listener] = connection;
    }

    private void ApplyOrder()
    {
        List<SharedSocket> listeners = [];
        byte[] message = SocketMessages.Receive(channel, listeners);
        ListenerOrder order = JsonSerializer.Deserialize(message, AgentJson.Default.ListenerOrder)!;
        // SO_PEERCRED names whoever has called listen last, and libpq's requirepeer expects the server's account.
        foreach (SharedSocket listener in listeners.Where(each => order.Accepts && each.LocalName is not IPEndPoint))
            _ = listener.TryListen();
        ClientQueue[] earlier = _queues;
        _queues = [.. listeners.Zip(order.Targets, (listener, target) => new ClientQueue(listener, target))];
        foreach (ClientQueue queue in _queues)
        {
            if (_accepts)
                queue.Continue(earlier);
            else
                queue.EndHold();
        }

        Array.ForEach(earlier, queue => queue.Dispose());
        _accepts = order.Accepts;
        _ = SocketMessages.TrySend(channel, message, []);
    }
}
