using System.Diagnostics;
using VersionManager.Contracts.Control;
using VersionManager.DataPath.Peers;
using VersionManager.Kernel.Processes;
using VersionManager.Kernel.Tools;

namespace VersionManager.ProxyService.Releases;

/// <summary>Fetches with rsync over a stream between the two daemons: without SSH or a port of its own.</summary>
/// <param name="confined">How the node runs rsync.</param>
/// <param name="shell">The command that connects rsync to the daemon's socket given as its argument.</param>
/// <param name="sources">Connects to nodes that have the release.</param>
/// <param name="clock">The clock of time-outs.</param>
internal sealed class RsyncFetcher(
    ConfinedRsyncOptions confined,
    IReadOnlyList<string> shell,
    SourceConnector sources,
    TimeProvider clock
) : IReleaseFetcher
{
    /// <inheritdoc/>
    public async Task FetchAsync(FetchRequest request, CancellationToken cancellation)
    {
        await using PeerStream peer = await sources.ConnectAsync(request.Source, request.Release, cancellation);
        using var relay = new SyncRelay(confined.RunFolder, request.Bounds.Total, request.Terms.Received);
        await using ConfinedRsync started = Start(request, relay.Path);
        Process rsync = started.Process;
        // rsync's own time-out is not enough: it counts its own keep-alive writes as activity, even when nobody receives them.
        using var watch = new StallWatch(request.Terms.StallTimeout, clock, () => relay.BytesReceived + RsyncWork.Of(rsync.Id));
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation, watch.Stalled);
        // rsync may write a longer file than the source had said. The limit is not for its command, which has connected by then.
        void Limit()
        {
            foreach (int process in RsyncWork.Processes(rsync.Id))
                ProcessCalls.LimitFileSize(process, request.Bounds.File);
        }
        Task carried = relay.CarryAsync(peer, Limit, ended.Token);
        try
        {
            string said = await RunAsync(rsync, request.Paths, ended.Token);
            if (relay.IsExceeded)
                throw new SourceException(
                    SourceFault.Bad,
                    $"Node {request.Source} sent more than {request.Release} has by its manifest."
                );
            if (rsync.ExitCode != 0)
                throw Failure(request, relay.PeerEnded, said);
        }
        catch (OperationCanceledException) when (watch.Stalled.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            throw new SourceException(
                SourceFault.Stalled,
                $"Node {request.Source} sent nothing of {request.Release} for {request.Terms.StallTimeout.TotalSeconds:0} s."
            );
        }
        finally
        {
            await ended.CancelAsync();
            await carried.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private ConfinedRsync Start(FetchRequest request, string socket)
    {
        // rsync splits its -e at spaces and honours single quotes; a doubled one stands for itself.
        string command = string.Join(
            ' ',
            shell.Append(socket).Select(word => $"'{word.Replace("'", "''", StringComparison.Ordinal)}'")
        );
        List<string> arguments =
        [
            "-e",
            command,
            "--files-from=-",
            "--from0",
            "--perms",
            // An interrupted fetch of a since corrected release may have left a folder where a file now belongs.
            "--force",
            "--no-motd",
            "--quiet",
            // Times are not preserved, so equal size and time mean nothing: always compare content.
            "--ignore-times",
            // Makes rsync send keep-alives during the long copy of a large file, at half this time. That must be longer than the
            // longest timeout, since the watch counts keep-alives as progress.
            "--timeout=180",
        ];
        if (request.Resumes)
            arguments.Add("--inplace");
        if (request.MayLack)
            arguments.Add("--ignore-missing-args");
        if (request.Basis is not null)
            arguments.Add("--copy-dest=" + request.Basis);
        arguments.Add($"{request.Source}::{SyncServer.ModuleName}/");
        arguments.Add(request.Target + "/");
        try
        {
            return new ConfinedRsync(confined, request.Target, request.Basis, socket, arguments);
        }
        catch (ToolMissingException e)
        {
            throw new RefusalException(ProblemCode.ToolMissing, e.Message, inner: e);
        }
    }

    private static async Task<string> RunAsync(Process rsync, IReadOnlyList<string> paths, CancellationToken cancellation)
    {
        Task<string> output = rsync.StandardOutput.ReadToEndAsync(cancellation),
            error = rsync.StandardError.ReadToEndAsync(cancellation);
        try
        {
            await rsync.StandardInput.WriteAsync(string.Concat(paths.Select(path => path + "\0")).AsMemory(), cancellation);
            rsync.StandardInput.Close();
        }
        catch (IOException)
        {
            // rsync ended without reading all of its input, and says why.
        }
        await rsync.WaitForExitAsync(cancellation);
        await output;
        return await error;
    }

    private static Exception Failure(FetchRequest request, bool peerEnded, string said)
    {
        string[] lines = said.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        // The first lines tell what happened; the last is rsync's summary of its exit status.
        string why = lines.Length == 0 ? "rsync printed nothing." : string.Join("; ", lines.Take(3));
        if (why.Contains("No space left on device", StringComparison.Ordinal))
            return RefusalException.DiskFull(request.Target, new IOException(why));
        return new SourceException(
            SourceFault.Unreachable,
            $"Node {request.Source} did not deliver {request.Release}{(peerEnded ? ", its connection closed early" : "")}: {why}"
        );
    }
}
