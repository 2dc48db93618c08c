using System.Diagnostics;
using System.Text;

namespace VersionManager.Kernel.Tools;

/// <summary>
/// Runs <c>nft</c>'s commands, through its library in one long-lived process. A change takes a fraction of a millisecond, where
/// starting <c>nft</c> for each takes tens.
/// </summary>
/// <remarks>
/// The library is not in the daemon's own process: it ends its process where it is out of memory, or meets rules of another
/// program that it does not understand. The next command starts another process.
/// A table with the flag <c>owner</c> belongs to that process: no other program can change or flush it, and it ends with the
/// process, and so with the daemon.
/// </remarks>
public sealed class NftSession
{
    private readonly ToolRunner _tools;
    private readonly Lock _turn = new();
    private Server? _server;

    internal NftSession(ToolRunner tools) => _tools = tools;

    /// <summary>Runs commands, as a file for <c>nft -f</c> has them, in one transaction.</summary>
    /// <param name="commands">The commands.</param>
    /// <param name="format">How listings are written.</param>
    /// <param name="cancellation">Keeps them from beginning; what has begun is done.</param>
    /// <exception cref="ToolException">The process ended, or did not answer within <see cref="ToolRunner.DefaultTimeout"/>.
    /// </exception>
    public Task<ToolResult> RunAsync(
        string commands,
        NftFormat format = NftFormat.Text,
        CancellationToken cancellation = default
    ) =>
        Task.Run(
            () =>
            {
                lock (_turn)
                    return Exchange(commands, format);
            },
            cancellation
        );

    /// <summary>Runs commands and returns what they list.</summary>
    /// <inheritdoc cref="RunAsync"/>
    /// <exception cref="ToolException">nft refused a command, and none has had an effect; or see <see cref="RunAsync"/>.
    /// </exception>
    public async Task<string> CheckAsync(
        string commands,
        NftFormat format = NftFormat.Text,
        CancellationToken cancellation = default
    )
    {
        ToolResult result = await RunAsync(commands, format, cancellation);
        return result.Succeeded ? result.Output : throw new ToolException("nft", result);
    }

    /// <summary>Runs commands in one transaction, blocking the calling thread.</summary>
    /// <exception cref="ToolException">See <see cref="CheckAsync"/>.</exception>
    public void Check(string commands)
    {
        lock (_turn)
        {
            if (Exchange(commands, NftFormat.Text) is { Succeeded: false } result)
                throw new ToolException("nft", result);
        }
    }

    private ToolResult Exchange(string commands, NftFormat format)
    {
        Server server = _server ??= new Server(_tools.Start(_tools.NftServer[0], [.. _tools.NftServer.Skip(1)]));
        try
        {
            using var late = new Timer(_ => server.Process.Kill(), null, ToolRunner.DefaultTimeout, Timeout.InfiniteTimeSpan);
            server.Input.Write((uint)format);
            server.Input.Write(commands);
            server.Input.Flush();
            bool succeeded = server.Output.ReadBoolean();
            return new ToolResult(succeeded ? 0 : 1, server.Output.ReadString(), server.Output.ReadString());
        }
        catch (IOException)
        {
            _server = null;
            server.Process.WaitForExit();
            throw new ToolException("nft", new ToolResult(server.Process.ExitCode, "", server.Process.StandardError.ReadToEnd()));
        }
    }

    private sealed record Server(Process Process)
    {
        public BinaryWriter Input { get; } = new(new BufferedStream(Process.StandardInput.BaseStream), Encoding.UTF8);

        public BinaryReader Output { get; } = new(new BufferedStream(Process.StandardOutput.BaseStream), Encoding.UTF8);
    }
}
