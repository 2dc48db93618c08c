using System.Net;
using System.Text.Json;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;

namespace VersionManager.Fleet;

internal sealed partial class NodeClient
{
    /// <summary>Reads the log of a version's application.</summary>
    /// <param name="application">The application.</param>
    /// <param name="version">The version.</param>
    /// <param name="tail">How many of the last lines; null for all.</param>
    /// <param name="follow">Whether to go on with new lines, until the cancellation.</param>
    /// <param name="line">Gets each line.</param>
    /// <param name="cancellation">Ends the reading.</param>
    public async Task ReadLogAsync(
        string application,
        Version version,
        int? tail,
        bool follow,
        Action<string> line,
        CancellationToken cancellation
    )
    {
        await ReadLinesAsync(
                new HttpRequestMessage(
                    HttpMethod.Get,
                    $"/v1/guests/{Version(application, version)}/log{Query(("tail", tail), ("follow", follow ? "true" : null))}"
                ),
                follow ? null : Deadline,
                line,
                cancellation
            )
            .ConfigureAwait(false);
    }

    /// <summary>Runs a command in a version's guest.</summary>
    /// <param name="application">The application.</param>
    /// <param name="version">The version.</param>
    /// <param name="command">The command.</param>
    /// <param name="output">Gets the parts of its output.</param>
    /// <param name="cancellation">Ends the command.</param>
    /// <returns>The last part, with the exit status.</returns>
    public async Task<GuestCommandOutput> RunCommandAsync(
        string application,
        Version version,
        GuestCommandLine command,
        Action<GuestCommandOutput> output,
        CancellationToken cancellation
    )
    {
        GuestCommandOutput? last = null;
        await ReadLinesAsync(
                new HttpRequestMessage(HttpMethod.Post, $"/v1/guests/{Version(application, version)}/commands")
                {
                    Content = JsonOf(command),
                },
                Deadline + TimeSpan.FromSeconds(command.TimeoutSeconds),
                line =>
                {
                    last = Read(System.Text.Encoding.UTF8.GetBytes(line), ContractsJson.Default.GuestCommandOutput);
                    output(last);
                },
                cancellation
            )
            .ConfigureAwait(false);
        return last?.ExitStatus is null ? throw channel.Ended(new EndOfStreamException()) : last;
    }

    /// <summary>Runs a command in a version's guest, and streams its bytes in both directions.</summary>
    /// <returns>The last part, with the exit status.</returns>
    public async Task<GuestCommandOutput> AttachAsync(
        string application,
        Version version,
        GuestCommandLine command,
        CommandStreams streams,
        CancellationToken cancellation
    )
    {
        using var request = new HttpRequestMessage(
            HttpMethod.Post,
            $"/v1/guests/{Version(application, version)}/attach{Query(("raw", streams.IsRaw ? "true" : null))}"
        );
        request.Headers.Connection.Add("Upgrade");
        request.Headers.Upgrade.ParseAdd(CommandFrame.Protocol);
        using HttpResponseMessage response = await RawAsync(
                request,
                Deadline,
                cancellation,
                HttpCompletionOption.ResponseHeadersRead
            )
            .ConfigureAwait(false);
        if (response.StatusCode != HttpStatusCode.SwitchingProtocols)
            throw ToException(request, response, await response.Content.ReadAsByteArrayAsync(cancellation).ConfigureAwait(false));
        using var attached = new CommandConnection(
            await response.Content.ReadAsStreamAsync(cancellation).ConfigureAwait(false),
            channel.Ended
        );
        CommandFrame last = await attached
            .RunAsync(JsonSerializer.SerializeToUtf8Bytes(command, ContractsJson.Default.GuestCommandLine), streams, cancellation)
            .ConfigureAwait(false);
        return last.Kind == CommandFrameKind.Exit
            ? Read(last.Payload.ToArray(), ContractsJson.Default.GuestCommandOutput)
            : throw new ProblemException(connection.Name, Read(last.Payload.ToArray(), ContractsJson.Default.Problem));
    }

    /// <summary>Sends a request whose answer comes line by line, for as long as the daemon has more.</summary>
    /// <param name="request">The request.</param>
    /// <param name="silence">How long the daemon may take for the next line; null where none may ever come.</param>
    /// <param name="line">Gets each line.</param>
    /// <param name="cancellation">Ends the reading.</param>
    private async Task ReadLinesAsync(
        HttpRequestMessage request,
        TimeSpan? silence,
        Action<string> line,
        CancellationToken cancellation
    )
    {
        using HttpRequestMessage sent = request;
        using HttpResponseMessage response = await RawAsync(
                request,
                silence ?? Deadline,
                cancellation,
                HttpCompletionOption.ResponseHeadersRead
            )
            .ConfigureAwait(false);
        using CancellationTokenSource late = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        try
        {
            if (!response.IsSuccessStatusCode)
            {
                byte[] body = await response.Content.ReadAsByteArrayAsync(cancellation).ConfigureAwait(false);
                throw ToException(request, response, body);
            }
            using StreamReader reader = new(await response.Content.ReadAsStreamAsync(cancellation).ConfigureAwait(false));
            while (true)
            {
                late.CancelAfter(silence ?? Timeout.InfiniteTimeSpan);
                if (await reader.ReadLineAsync(late.Token).ConfigureAwait(false) is not string text)
                    return;
                line(text);
            }
        }
        catch (OperationCanceledException error) when (silence is not null && !cancellation.IsCancellationRequested)
        {
            throw Late(request, silence.Value, error);
        }
        catch (Exception error) when (error is HttpRequestException or IOException)
        {
            cancellation.ThrowIfCancellationRequested();
            throw channel.Ended(error);
        }
    }
}
