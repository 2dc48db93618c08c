using VersionManager.Contracts;
using VersionManager.Fleet.Ssh;

namespace VersionManager.Fleet;

/// <summary>HTTP to a node's daemon: each HTTP connection is a channel of the SSH connection, with a bridge to the daemon's
/// socket at its end.</summary>
internal sealed class ControlChannel : IDisposable
{
    // sshd allows 10 sessions a connection (MaxSessions); an installation or removal needs one or two more.
    private const int MaximalChannels = 8;
    private const long MaximalBody = 256L * 1024 * 1024;

    private readonly NodeConnection _connection;
    private readonly HttpClient _http;

    /// <summary>A client that opens its first channel with the first request.</summary>
    public ControlChannel(NodeConnection connection)
    {
        _connection = connection;
        _http = new HttpClient(
            new SocketsHttpHandler
            {
                ConnectCallback = async (_, cancellation) => await OpenAsync(cancellation).ConfigureAwait(false),
                MaxConnectionsPerServer = MaximalChannels,
                // An idle channel costs the node a sleeping process, a new one a login shell.
                PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan,
                UseProxy = false,
                UseCookies = false,
                AllowAutoRedirect = false,
                ActivityHeadersPropagator = null,
            }
        )
        {
            // Any host name works: the connection goes to a socket.
            BaseAddress = new Uri("http://vmproxy"),
            Timeout = Timeout.InfiniteTimeSpan,
            MaxResponseContentBufferSize = MaximalBody,
        };
        _http.DefaultRequestHeaders.Accept.ParseAdd("application/json");
    }

    /// <summary>
    /// Sends a request and reads the answer. A request without a body is sent again if its channel ended before the answer.
    /// </summary>
    /// <param name="request">The request.</param>
    /// <param name="read">Whether to read the whole answer, or to leave its body to the caller.</param>
    /// <param name="cancellation">Cancels the operation.</param>
    /// <exception cref="NodeException">The daemon could not be reached, or does not speak HTTP.</exception>
    public async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        HttpCompletionOption read,
        CancellationToken cancellation
    )
    {
        try
        {
            return await _http.SendAsync(request, read, cancellation).ConfigureAwait(false);
        }
        catch (Exception error) when (error is HttpRequestException or IOException or ObjectDisposedException)
        {
            cancellation.ThrowIfCancellationRequested();
            throw Explain(error);
        }
        catch (OperationCanceledException error) when (!cancellation.IsCancellationRequested)
        {
            // Disconnected meanwhile.
            throw _connection.Lost(error);
        }
    }

    /// <summary>The error for an answer that did not come whole.</summary>
    public NodeException Ended(Exception cause) =>
        !_connection.IsConnected
            ? _connection.Lost(cause)
            : NodeErrorKind.ConnectionLost.At(
                _connection.Name,
                "the daemon closed the connection before it responded. It may have been restarted: try again, and look at its log if it happens twice.",
                cause
            );

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    private async Task<Stream> OpenAsync(CancellationToken cancellation)
    {
        string daemon = ShellText.Quote(_connection.Layout.DaemonPath),
            socket = ShellText.Quote(_connection.Layout.ControlSocket);
        // Members of the group may use the socket; others need sudo, and get an error instead of a prompt.
        string bridge =
            $"if [ ! -x {daemon} ]; then (exit 127); elif [ ! -w {socket} ] && [ \"$(id -u)\" -ne 0 ]; "
            + $"then sudo -n {daemon} connect --socket {socket}; "
            + $"else {daemon} connect --socket {socket}; fi";
        return await _connection.OpenStreamAsync(bridge, NotBridged, cancellation).ConfigureAwait(false);
    }

    private NodeException NotBridged(RemoteResult ended)
    {
        string name = _connection.Name;
        return ended.ExitStatus switch
        {
            127 => NodeErrorKind.DaemonNotInstalled.At(
                name,
                $"there is no daemon at {_connection.Layout.DaemonPath}. Install it with Install-VmNode."
            ),
            _ when ended.Error.Contains("sudo", StringComparison.Ordinal) => NodeErrorKind.PermissionDenied.At(
                name,
                $"'{_connection.Settings.User}' may not use the daemon's control socket ({ended.Error.Trim()}). "
                    + $"Add the user to the group {WellKnown.ControlGroup} on the node, allow sudo without a password, "
                    + "or connect with -SudoPassword."
            ),
            _ => NodeErrorKind.DaemonNotRunning.At(
                name,
                $"the daemon does not respond ({(ended.ExitStatus == 0 ? "it accepted the connection and closed it" : ended.Reason)}). Start it again with Install-VmNode; its log on the node says why it exited."
            ),
        };
    }

    private NodeException Explain(Exception error)
    {
        for (Exception? cause = error; cause is not null; cause = cause.InnerException)
        {
            if (cause is NodeException node)
                return node;
        }
        // The server sent no HTTP answer, or one that is too large.
        return
            _connection.IsConnected
            && error
                is HttpRequestException
                {
                    HttpRequestError: HttpRequestError.InvalidResponse or HttpRequestError.ConfigurationLimitExceeded
                }
            ? NodeErrorKind.ProtocolError.At(
                _connection.Name,
                $"{error.Message} Check that the daemon's version fits this module's: Install-VmNode updates the daemon.",
                error
            )
            : Ended(error);
    }
}
