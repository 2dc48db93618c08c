using System.Buffers;
using System.IO.Pipelines;
using Nerdbank.Streams;
using VersionManager.DataPath.Peers;
using VersionManager.Simulation.Time;

namespace VersionManager.Simulation.Nodes;

/// <summary>A connection whose bytes take time, wait out partitions, and never reach a daemon that was killed.</summary>
internal static class DelayedConnection
{
    private static readonly TimeSpan Retransmission = TimeSpan.FromSeconds(1);

    public static (PeerStream Near, PeerStream Far) Open(SimulatedNode near, SimulatedNode far, SimulatedNetwork network)
    {
        Pipe nearIn = new(),
            nearOut = new(),
            farIn = new(),
            farOut = new();
        _ = CarryAsync(near, nearOut.Reader, far, farIn.Writer, network);
        _ = CarryAsync(far, farOut.Reader, near, nearIn.Writer, network);
        return (StreamOf(nearIn, nearOut), StreamOf(farIn, farOut));
    }

    private static PeerStream StreamOf(Pipe input, Pipe output) =>
        new(FullDuplexStream.Splice(input.Reader.AsStream(), output.Writer.AsStream()), () => output.Writer.Complete());

    private static async Task CarryAsync(
        SimulatedNode from,
        PipeReader sent,
        SimulatedNode to,
        PipeWriter received,
        SimulatedNetwork network
    )
    {
        NodeClock receiver = to.Clock;
        from.Killed += sent.CancelPendingRead;
        ReadResult result;
        do
        {
            result = await sent.ReadAsync();
            await receiver.WaitAsync(network.Delay(), default);
            while (!from.IsOn || !network.Reaches(from, to))
                await receiver.WaitAsync(Retransmission, default);
            await received.WriteAsync(result.Buffer.ToArray());
            sent.AdvanceTo(result.Buffer.End);
        } while (result is { IsCompleted: false, IsCanceled: false });
        from.Killed -= sent.CancelPendingRead;
        await received.CompleteAsync();
    }
}
