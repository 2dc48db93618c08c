using System.Net.Sockets;
using System.Security.Authentication;
using Grpc.Core;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;

namespace VersionManager.ProxyService.Coordination;

/// <summary>Why a request to one etcd member failed, in an operator's terms.</summary>
internal sealed class EtcdException(string message, bool isMisconfigured = false) : Exception(TerminalText.EscapeLine(message))
{
    /// <summary>Whether retries fail until settings, certificates or permissions change.</summary>
    public bool IsMisconfigured { get; } = isMisconfigured;

    /// <summary>Whether the connection closed without a reason; see <see cref="TlsAlert"/>.</summary>
    public bool MayHideAlert { get; private init; }

    public static EtcdException Of(Exception error, CoordinatorSettings settings) =>
        error switch
        {
            RpcException { Status.DebugException: { } transport } => OfTransport(transport, settings),
            RpcException response => OfResponse(response.Status, settings),
            _ => OfTransport(error, settings),
        };

    private static EtcdException OfResponse(Status status, CoordinatorSettings settings) =>
        status switch
        {
            { Detail: "etcdserver: no leader" } => new("It has no leader, so there is no quorum."),
            { StatusCode: StatusCode.PermissionDenied } or { Detail: "etcdserver: user name is empty" } => new(
                "Permission denied. The client certificate's common name must be an etcd user "
                    + $"who may read and write the prefix {settings.KeyPrefix}.",
                isMisconfigured: true
            ),
            _ => new(Sentence(status.Detail)),
        };

    private static EtcdException OfTransport(Exception error, CoordinatorSettings settings)
    {
        Exception cause = error.GetBaseException();
        string message = Sentence(cause.Message);
        string advice = settings.CertificateFile is null
            ? "No client certificate is configured."
            : "The client certificate must allow client authentication, and its CA must be in etcd's --trusted-ca-file.";
        return cause switch
        {
            EtcdException own => own,
            // OpenSSL reports a peer's alert only as text.
            _ when message.Split(" alert ") is [_, var alert] => new(
                $"etcd rejected the TLS handshake: {alert} {advice}",
                isMisconfigured: true
            ),
            AuthenticationException => new($"The TLS handshake failed: {message} Check that the port uses TLS."),
            _ when IsClosedConnection(error) => new(
                $"The connection closed. If etcd is running, check the URL's scheme and the TLS settings. {advice}"
            )
            {
                MayHideAlert = true,
            },
            _ => new(message),
        };
    }

    private static bool IsClosedConnection(Exception error) =>
        error.GetBaseException() switch
        {
            ObjectDisposedException or HttpRequestException => true,
            SocketException socket => socket.SocketErrorCode is SocketError.ConnectionReset or SocketError.Shutdown,
            // After one operation has consumed etcd's alert, OpenSSL fails the next with only SSL_ERROR_SYSCALL. .NET reports
            // that in an exception of an internal type, inside an IOException.
            _ => HasIOException(error),
        };

    private static bool HasIOException(Exception? error) =>
        error is not null && (error is IOException || HasIOException(error.InnerException));

    private static string Sentence(string text) => text.TrimEnd('.') + ".";
}
