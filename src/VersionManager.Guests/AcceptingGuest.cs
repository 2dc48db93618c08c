using System.Diagnostics;
using System.Text.Json;
using VersionManager.Contracts;
using VersionManager.Guests.Drivers.Namespace;
using VersionManager.Guests.Model;
using VersionManager.Guests.Protocol;
using VersionManager.Guests.Registry;
using VersionManager.Kernel.Native;
using VersionManager.Kernel.Sockets;
using static Tmds.Linux.LibC;

namespace VersionManager.Guests;

/// <summary>A guest that has <see cref="GuestSpec.UsesHostListeners"/>.</summary>
/// <param name="Key">Its version.</param>
/// <param name="Slot">Its slot.</param>
/// <param name="Agent">The process id of its agent; 0 while it has none.</param>
/// <param name="Group">Its control group.</param>
internal sealed record AcceptingGuest(ReleaseKey Key, int Slot, int Agent, string Group)
{
    private static readonly TimeSpan ConfirmationTimeout = TimeSpan.FromSeconds(3);

    public static AcceptingGuest Of(Guest guest) =>
        new(
            new(guest.Application, guest.Version),
            guest.Slot,
            guest.Record.Process?.Id ?? 0,
            ControlGroup.Of(guest.Folders.Options, guest.Slot)
        );

    public IReadOnlyList<int> Processes() => ControlGroup.RunningProcesses(Group);

    /// <summary>Replaces the listeners that the agent has, and blocks until it confirms that.</summary>
    /// <returns>False if the agent runs, but may still follow an earlier order.</returns>
    public bool TryOrder(IReadOnlyList<(SharedSocket Listener, string Target)> listeners, bool accepts)
    {
        using SharedSocket? channel = ProcessSockets.Copy(Agent, ListenerOrder.Channel);
        if (channel is null)
            return LibC.Error == ESRCH || LibC.Error == EBADF || LibC.Error == EINVAL;
        // Another process may have the id of an agent that has exited.
        if (!Processes().Contains(Agent))
            return true;
        if (!SocketMessages.IsChannel(channel))
            return false;
        long start = Stopwatch.GetTimestamp();
        var order = new ListenerOrder(start, accepts, [.. listeners.Select(each => each.Target)]);
        byte[] message = JsonSerializer.SerializeToUtf8Bytes(order, AgentJson.Default.ListenerOrder);
        // If this fails because the agent has closed its end, the response is empty.
        _ = SocketMessages.TrySend(channel, message, [.. listeners.Select(each => each.Listener)]);
        while (Stopwatch.GetElapsedTime(start) < ConfirmationTimeout)
        {
            if (!channel.IsReadable(milliseconds: 100))
                continue;
            byte[] response = SocketMessages.Receive(channel, sockets: null);
            if (response is [] || response.AsSpan().SequenceEqual(message))
                return true;
        }

        return false;
    }
}
