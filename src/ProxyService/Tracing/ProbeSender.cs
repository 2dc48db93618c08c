using System.Net;
using System.Net.Sockets;
using System.Text;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Tracing;
using VersionManager.DataPath.Tracing;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.Hosting;

namespace VersionManager.ProxyService.Tracing;

/// <summary>Sends a probe to a traced guest, and records the response in its trace. Silence is a result, not an error.</summary>
internal sealed class ProbeSender(IGuestHost guests, HookRunner runner)
{
    private const int LongestDatagram = 65_535;

    /// <summary>Returns when the response is complete, or the probe's timeout has passed.</summary>
    /// <exception cref="RefusalException">The probe could not be delivered.</exception>
    public Task SendAsync(GuestTrace trace, ProbeRequest probe, CancellationToken cancellation) =>
        probe.Command is { } command
            ? RunAsync(trace, command, TimeSpan.FromSeconds(probe.TimeoutSeconds), cancellation)
            : ExchangeAsync(trace, probe, cancellation);

    private async Task RunAsync(GuestTrace trace, IReadOnlyList<string> command, TimeSpan timeout, CancellationToken cancellation)
    {
        trace.RecordProbe(protocol: null, port: 0, Encoding.UTF8.GetBytes(string.Join(' ', command)));
        CommandResult result = await runner.RunCommandAsync(trace.Key, GuestCommand.Run(command, timeout), cancellation);
        string status =
            result.TimedOut ? "(timed out)"
            : result.ExitCode == 0 ? ""
            : $"(exit status {result.ExitCode})";
        trace.RecordResponse(Encoding.UTF8.GetBytes(result.Output + status));
    }

    private async Task ExchangeAsync(GuestTrace trace, ProbeRequest probe, CancellationToken cancellation)
    {
        using Socket socket =
            probe.Protocol == TransportProtocol.Udp
                ? new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp)
                : new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(TimeSpan.FromSeconds(probe.TimeoutSeconds));
        try
        {
            await socket.ConnectAsync(AddressOf(trace.Key), probe.Port, timeout.Token);
            trace.RecordProbe(probe.Protocol, probe.Port, probe.Payload);
            await socket.SendAsync(probe.Payload.AsMemory(), timeout.Token);
            await ReceiveAsync(socket, trace, probe.QuietSeconds, timeout.Token);
        }
        catch (Exception error)
            when (error is SocketException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            throw new RefusalException(
                ProblemCode.GuestFailed,
                $"Version {probe.Version} did not accept the probe at port {probe.Port}: "
                    + (error is SocketException ? $"{error.Message}." : "the connection timed out."),
                "Both versions must listen on the port. If their client protocols differ, probe with a command.",
                error
            );
        }
        cancellation.ThrowIfCancellationRequested();
    }

    private static async Task ReceiveAsync(Socket socket, GuestTrace trace, double? quietSeconds, CancellationToken timeout)
    {
        using var quiet = CancellationTokenSource.CreateLinkedTokenSource(timeout);
        byte[] buffer = new byte[LongestDatagram];
        try
        {
            while (await socket.ReceiveAsync(buffer.AsMemory(), quiet.Token) is > 0 and int count)
            {
                trace.RecordResponse(buffer.AsSpan(0, count));
                if (quietSeconds is { } seconds)
                    quiet.CancelAfter(TimeSpan.FromSeconds(seconds));
            }
        }
        catch (Exception error)
            when (error is OperationCanceledException or SocketException { SocketErrorCode: SocketError.ConnectionReset })
        {
            // The response is what has arrived.
        }
    }

    private IPAddress AddressOf(ReleaseKey key) =>
        IPAddress.TryParse(guests.All.Concat(guests.Shadows).Of(key)?.PrivateAddress, out IPAddress? address)
            ? address
            : throw new RefusalException(ProblemCode.GuestNotFound, $"The guest of version {key.Version} has stopped.");
}
