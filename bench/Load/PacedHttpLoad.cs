using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace VersionManager.Bench.Load;

/// <summary>HTTP requests at a fixed rate, which wrk cannot send.</summary>
internal static class PacedHttpLoad
{
    private const int Connections = 8;
    private const string Order = """{"customer":1042,"product":"notebook","quantity":3}""";

    /// <summary>Measures each request from its first byte to the response's last. Any status but 200 throws.</summary>
    public static LoadResult Run(IPEndPoint server, string method, int rate, TimeSpan duration)
    {
        string content =
            method == "POST" ? $"Content-Type: application/json\r\nContent-Length: {Order.Length}\r\n\r\n{Order}" : "\r\n";
        byte[] request = Encoding.ASCII.GetBytes($"{method} /orders HTTP/1.1\r\nHost: shop\r\n{content}");
        var latencies = new LatencyLog();
        int count = (int)(rate * duration.TotalSeconds);
        long started = Stopwatch.GetTimestamp();
        Task.WaitAll(
            Enumerable
                .Range(0, Connections)
                .Select(first => Task.Factory.StartNew(() => Send(first), TaskCreationOptions.LongRunning))
        );
        double seconds = Stopwatch.GetElapsedTime(started).TotalSeconds;
        (double p50, double p99) = latencies.Percentiles();
        return new LoadResult(latencies.Count, 0, seconds, p50, p99, 0);

        void Send(int first)
        {
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true, ReceiveTimeout = 10_000 };
            socket.Connect(server);
            byte[] buffer = new byte[4096];
            for (int number = first; number < count; number += Connections)
            {
                TimeSpan early = TimeSpan.FromSeconds((double)number / rate) - Stopwatch.GetElapsedTime(started);
                if (early > TimeSpan.Zero)
                    Thread.Sleep(early);
                long sent = Stopwatch.GetTimestamp();
                socket.Send(request);
                Receive(socket, buffer);
                TimeSpan latency = Stopwatch.GetElapsedTime(sent);
                lock (latencies)
                    latencies.Add(latency);
            }
        }
    }

    private static void Receive(Socket socket, byte[] buffer)
    {
        int length = 0;
        do
        {
            int read = socket.Receive(buffer.AsSpan(length));
            length += read > 0 ? read : throw new IOException("The server closed the connection.");
        } while (!IsComplete(buffer.AsSpan(0, length)));
        if (!buffer.AsSpan().StartsWith("HTTP/1.1 200"u8))
            throw new IOException($"Unexpected response: {Encoding.ASCII.GetString(buffer, 0, length)}");
    }

    private static bool IsComplete(ReadOnlySpan<byte> response)
    {
        ReadOnlySpan<byte> header = "Content-Length: "u8,
            separator = "\r\n\r\n"u8;
        if (response.IndexOf(separator) is not (>= 0 and int end))
            return false;
        ReadOnlySpan<byte> value = response[(response.IndexOf(header) + header.Length)..];
        return response.Length
            >= end + separator.Length + int.Parse(value[..value.IndexOf((byte)'\r')], CultureInfo.InvariantCulture);
    }
}
