using System.Management.Automation;
using System.Runtime.CompilerServices;
using System.Text;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Fleet;

namespace VersionManager.Cmdlets;

/// <summary>A command of Invoke-VmGuest on one node: where its streams go, and what its exit status means.</summary>
internal sealed class GuestCommandRun(string application, Version version, GuestCommandLine command)
{
    /// <summary>The full path of the file for standard input; null for none.</summary>
    public string? InFile { get; init; }

    /// <summary>The full path of the file for standard output; null for none.</summary>
    public string? OutFile { get; init; }

    /// <summary>Whether standard output is returned as arrays of bytes.</summary>
    public bool AsByteStream { get; init; }

    private bool IsRaw => OutFile is not null || AsByteStream;

    private bool IsAttached => IsRaw || InFile is not null || command.Terminal is not null;

    public async Task RunAsync(VmNode node, PipelineOutput output, CancellationToken cancellation)
    {
        string lastError = "";
        var lines = new LineSplitter(line => output.Write(Named(line, node.Name)));
        var errors = new LineSplitter(line =>
        {
            output.WriteHost($"{node.Name}: {line}");
            lastError = line;
        });
        try
        {
            using OutputFile? file = OutFile is null ? null : new OutputFile(OutFile);
            Func<ReadOnlyMemory<byte>, Task> sink =
                file is not null ? file.WriteAsync
                : AsByteStream ? bytes => WriteBytesAsync(bytes.ToArray(), output, cancellation)
                : lines.AddAsync;
            GuestCommandOutput end = await (
                command.Terminal is { } terminal ? InteractAsync(node, terminal, output, cancellation)
                : IsAttached ? AttachAsync(node, sink, errors, cancellation)
                : node.Client.RunCommandAsync(application, version, command, Add, cancellation)
            ).ConfigureAwait(false);
            if (IsAttached)
                errors.Add(end.Error ?? "");
            lines.Complete();
            errors.Complete();
            if (end.Warning is { } warning)
                output.WriteWarning($"{node.Name}: {warning}");
            RequireSuccess(node.Name, end, lastError);
            file?.Commit();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException && (InFile ?? OutFile) is not null)
        {
            throw NodeErrorKind.LocalFileFailed.At(
                node.Name,
                $"-InFile or -OutFile failed on this computer: {error.Message}",
                error
            );
        }

        void Add(GuestCommandOutput part)
        {
            lines.Add(part.Output ?? "");
            errors.Add(part.Error ?? "");
        }
    }

    private async Task<GuestCommandOutput> AttachAsync(
        VmNode node,
        Func<ReadOnlyMemory<byte>, Task> sink,
        LineSplitter errors,
        CancellationToken cancellation
    )
    {
        using Stream input = InFile is null
            ? new MemoryStream(Encoding.UTF8.GetBytes(command.Input ?? ""))
            : File.OpenRead(InFile);
        var streams = new CommandStreams(ReadAsync(input, cancellation), sink, errors.AddAsync) { IsRaw = IsRaw };
        return await node
            .Client.AttachAsync(application, version, command with { Input = null }, streams, cancellation)
            .ConfigureAwait(false);
    }

    private async Task<GuestCommandOutput> InteractAsync(
        VmNode node,
        GuestTerminal size,
        PipelineOutput output,
        CancellationToken cancellation
    )
    {
        output.EndProgress();
        await output.InvokeAsync(_ => true).WaitAsync(cancellation).ConfigureAwait(false);
        using var terminal = new LocalTerminal();
        // Redaction would hold back the echo of each key that could begin a secret.
        var streams = new CommandStreams(LocalTerminal.ReadAsync(size, cancellation), terminal.WriteAsync, terminal.WriteAsync)
        {
            IsRaw = true,
        };
        return await node.Client.AttachAsync(application, version, command, streams, cancellation).ConfigureAwait(false);
    }

    private void RequireSuccess(string node, GuestCommandOutput end, string lastError)
    {
        string text = string.Join(' ', command.Command);
        if (end.TimedOut)
            throw NodeErrorKind.TimedOut.At(
                node,
                $"'{text}' was killed after {command.TimeoutSeconds} s. Give it more time with -TimeoutSec."
            );
        if (end.ExitStatus != 0)
            throw new NodeException(
                NodeErrorKind.CommandFailed,
                node,
                $"{node}: '{text}' exited with status {end.ExitStatus}. {lastError}".TrimEnd()
            )
            {
                ExitStatus = end.ExitStatus,
            };
    }

    private static async IAsyncEnumerable<CommandFrame> ReadAsync(
        Stream input,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        byte[] chunk = new byte[CommandFrame.ChunkBytes];
        // A read from a named pipe cannot be cancelled.
        while (
            await input.ReadAsync(chunk, cancellation).AsTask().WaitAsync(cancellation).ConfigureAwait(false) is > 0 and var count
        )
            yield return new(CommandFrameKind.Input, chunk.AsMemory(0, count));
        yield return new(CommandFrameKind.InputEnd);
    }

    // Waits for the pipeline, whose queue has no limit.
    private static async Task WriteBytesAsync(byte[] bytes, PipelineOutput output, CancellationToken cancellation)
    {
        output.Write(bytes);
        await output.InvokeAsync(_ => true).WaitAsync(cancellation).ConfigureAwait(false);
    }

    // As Invoke-Command does with PSComputerName.
    private static PSObject Named(string line, string node)
    {
        PSObject named = new(line);
        named.Properties.Add(new PSNoteProperty("Node", node));
        // Selects a view that escapes control characters. The string itself stays unchanged for scripts.
        if (TerminalText.HasControls(line))
            named.TypeNames.Insert(0, "VersionManager.ControlText");
        return named;
    }
}
