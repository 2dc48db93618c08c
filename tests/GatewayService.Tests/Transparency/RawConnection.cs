using System.Net;
using System.Net.Sockets;
using System.Text;

namespace VersionManager.GatewayService.Tests.Transparency;

/// <summary>Reads and writes HTTP/1 without a library, which would normalize it.</summary>
internal sealed class RawConnection(TcpClient client) : IDisposable
{
    private readonly BufferedStream _input = new(client.GetStream());
    private readonly CancellationTokenSource _deadline = new(TimeSpan.FromMinutes(1));

    public static async Task<RawConnection> OpenAsync(int port)
    {
        var client = new TcpClient { NoDelay = true };
        await client.ConnectAsync(IPAddress.Loopback, port);
        return new RawConnection(client);
    }

    /// <summary>Sends one request on a new connection and returns the response.</summary>
    public static async Task<RawMessage> ExchangeAsync(int port, RawMessage request)
    {
        using RawConnection connection = await OpenAsync(port);
        bool waits = request["Expect"] is not null;
        await connection.WriteAsync(waits ? request.Head : request.Head + request.FramedBody);
        RawMessage response = await connection.ReadHeadAsync();
        if (waits && response.Status == "100")
        {
            await connection.WriteAsync(request.FramedBody);
            response = await connection.ReadHeadAsync();
        }
        bool isEmpty = request.StartLine.StartsWith("HEAD ", StringComparison.Ordinal) || response.Status is "204" or "304";
        return isEmpty ? response : await connection.ReadBodyAsync(response);
    }

    public async Task WriteAsync(string text) =>
        await _input.UnderlyingStream.WriteAsync(Encoding.Latin1.GetBytes(text), _deadline.Token);

    public async Task<RawMessage> ReadHeadAsync()
    {
        string start = await ReadLineAsync();
        var headers = new List<(string, string)>();
        while ((await ReadLineAsync()).Split(':', 2) is [var name, var value])
            headers.Add((name, value.Trim(' ', '\t')));
        return new RawMessage(start, headers);
    }

    public async Task<RawMessage> ReadBodyAsync(RawMessage head)
    {
        if (int.TryParse(head["Content-Length"], out int length))
            return head with { Body = await ReadAsync(length) };
        var body = new StringBuilder();
        if (head["Transfer-Encoding"] is not null)
        {
            while (await ReadChunkAsync() is { Length: > 0 } chunk)
                body.Append(chunk);
        }
        else if (head.StartLine.StartsWith("HTTP/", StringComparison.Ordinal))
        {
            using var rest = new MemoryStream();
            await _input.CopyToAsync(rest, _deadline.Token);
            body.Append(Encoding.Latin1.GetString(rest.ToArray()));
        }
        return head with { Body = body.ToString() };
    }

    /// <summary>Reads a chunk, and skips the trailers after the last one.</summary>
    public async Task<string> ReadChunkAsync()
    {
        string chunk = await ReadAsync(Convert.ToInt32(await ReadLineAsync(), 16));
        while (await ReadLineAsync() is not "") { }
        return chunk;
    }

    public async Task<string> ReadAsync(int length)
    {
        byte[] bytes = new byte[length];
        await _input.ReadExactlyAsync(bytes, _deadline.Token);
        return Encoding.Latin1.GetString(bytes);
    }

    public void Dispose()
    {
        _input.Dispose();
        _deadline.Dispose();
        client.Dispose();
    }

    private async Task<string> ReadLineAsync()
    {
        var line = new StringBuilder();
        byte[] next = new byte[1];
        while (next[0] != '\n')
        {
            await _input.ReadExactlyAsync(next, _deadline.Token);
            line.Append((char)next[0]);
        }
        return line.ToString(0, line.Length - "\r\n".Length);
    }
}
