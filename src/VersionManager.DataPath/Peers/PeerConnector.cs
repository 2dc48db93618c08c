using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using VersionManager.Contracts;
using VersionManager.Contracts.Wire;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath.Peers;

/// <summary>Opens streams to peers' daemons: the asking side of <see cref="IPeerStreamHandler"/>.</summary>
/// <param name="authentication">How this node and the peers prove themselves; null for not at all.</param>
/// <param name="overlayPort">The port on which peers listen, 1 to 65535.</param>
/// <param name="open">Makes the sockets; null for an ordinary one. Tests have them in another network namespace.</param>
public sealed class PeerConnector(
    PeerAuthentication? authentication = null,
    int overlayPort = WellKnown.OverlayPort,
    Func<Socket>? open = null
)
{
    /// <summary>The purpose of a stream that only asks whether a node is there; nothing follows the answer.</summary>
    public const string Hello = "hello";

    /// <summary>Checks the addresses in responses; null for no check.</summary>
    public AddressCheck? Addresses { get; init; }

    /// <summary>Connects, asks, and waits for the peer to accept.</summary>
    /// <param name="node">The peer's address.</param>
    /// <param name="purpose">What the stream is for, such as <c>sync</c>.</param>
    /// <param name="application">The application that it is about; null for none.</param>
    /// <param name="version">The version that it is about; null for none.</param>
    /// <param name="cancellation">Cancels the operation; there is no other limit of time.</param>
    /// <param name="connectWithin">How long the host may take to accept the connection; null for no limit.</param>
    /// <exception cref="PeerConnectException">The peer is not reached, does not speak the protocol, is no node of this fleet, or
    /// refuses; the message says which.</exception>
    /// <exception cref="TimeoutException">The host did not accept the connection in time.</exception>
    /// <exception cref="ArgumentException">The purpose or the application's name is too long for a header.</exception>
    public async Task<PeerStream> ConnectAsync(
        IPAddress node,
        string purpose,
        string? application,
        Version? version,
        CancellationToken cancellation,
        TimeSpan? connectWithin = null
    )
    {
        byte[] request = Request(purpose, application, version);
        string what = application is null ? $"'{purpose}'" : $"'{purpose}' of {application} {version}";
        uint address = Ipv4.ToUInt32(node);
        if (authentication is { IsIsolated: true })
            throw new PeerConnectException("This node has no fleet key, so it has no peers. Run Install-VmNode.")
            {
                Found = PeerState.Unmanaged,
            };
        if (authentication?.Certificate is { } certificate)
        {
            try
            {
                PeerStream secured = await AskAsync(node, certificate, request, what, connectWithin, cancellation);
                authentication.Proved(address);
                return secured;
            }
            catch (PeerConnectException error) when (error is { Status: StreamStatus.None, InnerException: not SocketException })
            {
                // It may not have joined the fleet yet; or it has, and lost its certificate.
                if (authentication.IsRequiredOf(address, purpose))
                    throw error.InnerException is AuthenticationException
                        ? error
                        : await WithoutCertificateAsync(node, connectWithin, cancellation);
            }
        }
        else if (authentication?.IsRequiredOf(address, purpose) == true)
        {
            throw await WithoutCertificateAsync(node, connectWithin, cancellation);
        }
        return await AskAsync(node, certificate: null, request, what, connectWithin, cancellation);
    }

    /// <summary>Why a host is not spoken with where it or this node shows no certificate. The host is asked whether it is a node,
    /// and told nothing. What it answers proves nothing.</summary>
    private async Task<PeerConnectException> WithoutCertificateAsync(
        IPAddress node,
        TimeSpan? connectWithin,
        CancellationToken cancellation
    )
    {
        PeerState found = PeerState.Unmanaged;
        try
        {
            byte[] hello = Request(Hello, application: null, version: null);
            (await AskAsync(node, certificate: null, hello, $"'{Hello}'", connectWithin, cancellation)).Dispose();
        }
        catch (PeerConnectException error)
        {
            found = error.Status == StreamStatus.Unauthorized ? PeerState.Unauthenticated : error.Found;
        }
        if (Addresses?.Explain(Ipv4.ToUInt32(node)) is { } mismatch)
            return new PeerConnectException(mismatch) { Found = PeerState.Unauthenticated };
        string why = authentication?.Certificate is null ? "This node has lost its certificate." : "It shows no certificate.";
        return new PeerConnectException($"{node} does not prove to be a node of this fleet: {why}") { Found = found };
    }

    private async Task<PeerStream> AskAsync(
        IPAddress node,
        NodeCertificate? certificate,
        byte[] request,
        string what,
        TimeSpan? connectWithin,
        CancellationToken cancellation
    )
    {
        bool isUncertified = certificate is null && authentication is { IsClosed: true };
        Socket socket = open?.Invoke() ?? new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.NoDelay = true;
        try
        {
            await socket
                .ConnectAsync(new IPEndPoint(node, overlayPort), cancellation)
                .AsTask()
                .WaitAsync(connectWithin ?? Timeout.InfiniteTimeSpan, cancellation);
            Stream stream = new NetworkStream(socket, ownsSocket: true);
            if (certificate is not null)
                stream = await certificate.ConnectAsync(stream, node, cancellation);
            await stream.WriteAsync(request, cancellation);
            ReceivedHeader answer = await ReceivedHeader.ReadAsync(stream, cancellation);
            Check(node, answer, what);
            return new PeerStream(socket, stream, answer.Rest) { IsUncertified = isUncertified };
        }
        catch (SocketException error)
        {
            socket.Dispose();
            throw new PeerConnectException($"{node} is not reached on port {overlayPort}: {error.Message}", error)
            {
                Found = error.SocketErrorCode == SocketError.ConnectionRefused ? PeerState.Unmanaged : PeerState.Unknown,
            };
        }
        catch (AuthenticationException error)
        {
            socket.Dispose();
            throw new PeerConnectException($"{node} does not prove to be a node of this fleet: {error.Message}", error)
            {
                Found = error is OtherAddressException ? PeerState.Unauthenticated : PeerState.Unmanaged,
            };
        }
        catch (IOException error) when (error is not PeerConnectException)
        {
            socket.Dispose();
            throw new PeerConnectException($"{node} closed the connection to port {overlayPort}: {error.Message}", error);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private void Check(IPAddress node, ReceivedHeader received, string what)
    {
        if (received.Result != HeaderResult.Complete)
            throw new PeerConnectException($"{node} does not respond as a node on port {overlayPort}: {received.Result}.")
            {
                Found = received.Result == HeaderResult.Incomplete ? PeerState.Unknown : PeerState.Unmanaged,
            };
        StreamHeader answer = received.Parse();
        if (Addresses?.Accepts(Ipv4.ToUInt32(node), answer) == false)
            throw new PeerConnectException(
                Addresses.Explain(Ipv4.ToUInt32(node)) ?? $"This node or {node} is not seen at its \"advertisedAddress\"."
            )
            {
                Status = StreamStatus.Unauthorized,
                Found = PeerState.Unauthenticated,
            };
        if (answer.Status != StreamStatus.Accepted)
            throw new PeerConnectException($"{node} refused {what}: {answer.Status}.")
            {
                Status = answer.Status,
                Others = ReadAddresses(answer.Others),
            };
    }

    private static IPAddress[] ReadAddresses(ReadOnlySpan<byte> others)
    {
        var addresses = new IPAddress[others.Length / StreamHeader.OtherLength];
        for (int i = 0; i < addresses.Length; i++)
            addresses[i] = new IPAddress(others.Slice(i * StreamHeader.OtherLength, StreamHeader.OtherLength));
        return addresses;
    }

    private byte[] Request(string purpose, string? application, Version? version)
    {
        StreamHeader header = new()
        {
            Command = StreamCommand.Local,
            Purpose = Encoding.UTF8.GetBytes(purpose),
            Application = application is null ? default : Encoding.UTF8.GetBytes(application),
            SenderVersion = version is null ? VersionCode.None : VersionCode.Encode(version),
            AdvertisedAddress = Addresses?.Advertised ?? 0,
        };
        byte[] buffer = new byte[StreamHeader.MaximalLength];
        return header.TryWrite(buffer, out int written)
            ? buffer[..written]
            : throw new ArgumentException("The purpose or the application's name is too long for a header.");
    }
}
