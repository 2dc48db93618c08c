using System.Buffers;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using System.Text.Unicode;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Redis.Protocol;

/// <summary>
/// One connection to one server. It never reconnects, retries or follows a redirection, as an application's client would: that
/// could hide a restart, or apply a copied command twice.
/// </summary>
internal sealed class Connection : IDisposable
{
    private readonly Socket _socket;
    private readonly Stream _stream;
    private readonly RespInput _input;
    private readonly ArrayBufferWriter<byte> _output = new();
    private readonly string _label;
    private ResponseInput? _responses;

    private Connection(Socket socket, Stream stream, string label) =>
        (_socket, _stream, _input, _label) = (socket, stream, new(stream), label);

    /// <summary>Callers name each command as the server's manual does.</summary>
    public CommandNames Names { get; private init; } = CommandNames.None;

    public int QueuedBytes => _output.WrittenCount;

    /// <summary>Returns null if nothing listens. The host can be the path of a Unix socket.</summary>
    public static Connection? TryOpen(
        string host,
        int port,
        string label,
        Func<SslClientAuthenticationOptions>? tls = null,
        int timeoutMilliseconds = 0,
        CommandNames? names = null,
        Func<Socket>? createSocket = null
    )
    {
        AddressFamily family = host.Contains(':', StringComparison.Ordinal)
            ? AddressFamily.InterNetworkV6
            : AddressFamily.InterNetwork;
        // Linux applies the send timeout to connecting.
        Socket socket = host is ['/', ..]
            ? new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified)
            : createSocket?.Invoke() ?? new(family, SocketType.Stream, ProtocolType.Tcp);
        socket.SendTimeout = 5000;
        try
        {
            if (host is ['/', ..])
                socket.Connect(new UnixDomainSocketEndPoint(host));
            else
            {
                socket.NoDelay = true;
                socket.Connect(host, port);
            }
            socket.SendTimeout = socket.ReceiveTimeout = timeoutMilliseconds;
            var plain = new NetworkStream(socket, ownsSocket: true);
            if (tls is null)
                return new(socket, plain, label) { Names = names ?? CommandNames.None };
            var secure = new SslStream(plain);
            secure.AuthenticateAsClient(tls());
            return new(socket, secure, label) { Names = names ?? CommandNames.None };
        }
        catch (Exception error) when (error is SocketException or IOException or AuthenticationException)
        {
            socket.Dispose();
            return error is SocketException
                ? null
                : throw new HookException($"TLS with {label} failed: {error.GetBaseException().Message}");
        }
    }

    /// <summary>Whether the server closes an idle connection within this time, or has closed it.</summary>
    public bool Closes(TimeSpan within) => _socket.Poll(within, SelectMode.SelectRead);

    public void Queue(params IReadOnlyList<string> command)
    {
        Append('*', command.Count);
        for (int index = 0; index < command.Count; index++)
        {
            string word = index == 0 ? Names[command[0]] : command[index];
            Append('$', word.Length);
            Append(word);
        }
    }

    /// <summary>Sends what is queued, and reads the next response.</summary>
    public Reply Read()
    {
        try
        {
            Flush();
            return _input.Read() ?? throw new HookException($"Lost the connection to {_label}.");
        }
        catch (IOException error)
        {
            throw Lost(error);
        }
    }

    /// <summary>Like <see cref="Read"/>. Change between the two only when no response is outstanding.</summary>
    public Response ReadResponse(Verbatim verbatim)
    {
        try
        {
            Flush();
            return (_responses ??= new(_stream)).Read(verbatim);
        }
        catch (IOException error)
        {
            throw Lost(error);
        }
    }

    public Reply Try(params IReadOnlyList<string> command)
    {
        Queue(command);
        return Read();
    }

    public void Dispose() => _stream.Dispose();

    private HookException Lost(IOException error) => new($"Lost the connection to {_label}: {error.GetBaseException().Message}");

    private void Flush()
    {
        if (QueuedBytes > 0)
            _stream.Write(_output.WrittenSpan);
        _output.ResetWrittenCount();
    }

    private void Append(char kind, int length)
    {
        Utf8.TryWrite(_output.GetSpan(16), $"{kind}{length}\r\n", out int written);
        _output.Advance(written);
    }

    private void Append(string line)
    {
        RawText.Encoding.GetBytes(line, _output);
        _output.Write("\r\n"u8);
    }
}
