using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using VersionManager.Contracts;
using VersionManager.Contracts.Wire;
using VersionManager.TestNetwork;

namespace VersionManager.ProxyService.Tests.Floods;

/// <summary>Throws garbage at ports. All of it follows from a seed: set <c>GARBAGE_SEED</c> to repeat a run.</summary>
internal sealed class Garbage
{
    private const int Connections = 600,
        Datagrams = 1200,
        Longest = 4000;

    private readonly Random _random;

    public Garbage()
    {
        string? given = Environment.GetEnvironmentVariable("GARBAGE_SEED");
        int seed = given is null ? Random.Shared.Next() : int.Parse(given, CultureInfo.InvariantCulture);
        _random = new Random(seed);
        TestContext.Current.TestOutputHelper?.WriteLine(
            string.Create(CultureInfo.InvariantCulture, $"Repeat this run with GARBAGE_SEED={seed}")
        );
    }

    /// <summary>Opens many connections at once, from a namespace or from the test's own. Some stay silent, some send garbage and
    /// end in several ways, some send slowly; all are closed when this returns.</summary>
    public async Task ConnectAsync(NetworkNamespace? from, IPEndPoint to)
    {
        (byte[] Bytes, int End)[] plans = [.. Enumerable.Range(0, Connections).Select(_ => (Bytes(), _random.Next(5)))];
        Socket[] sockets = from is null ? Open() : from.Inside(Open);
        await Task.WhenAll(plans.Zip(sockets, (plan, socket) => ThrowAsync(socket, to, plan.Bytes, plan.End)));

        Socket[] Open() => [.. plans.Select(_ => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp))];
    }

    /// <summary>Sends many datagrams.</summary>
    public void Send(NetworkNamespace from, IPEndPoint to) =>
        from.Inside(() =>
        {
            using Socket socket = new(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
            for (int i = 0; i < Datagrams; i++)
                socket.SendTo(Bytes(), to);
            return true;
        });

    private static async Task ThrowAsync(Socket socket, IPEndPoint to, byte[] bytes, int end)
    {
        using (socket)
        using (var late = new CancellationTokenSource(TimeSpan.FromSeconds(20)))
            try
            {
                await socket.ConnectAsync(to, late.Token);
                switch (end)
                {
                    // Silent until the others are done, more or less.
                    case 0:
                        await Task.Delay(TimeSpan.FromSeconds(1), late.Token);
                        break;
                    case 1:
                        for (int i = 0; i < Math.Min(bytes.Length, 20); i++)
                        {
                            await socket.SendAsync(bytes.AsMemory(i, 1), late.Token);
                            await Task.Delay(TimeSpan.FromMilliseconds(50), late.Token);
                        }
                        break;
                    case 2:
                        await socket.SendAsync(bytes, late.Token);
                        socket.Shutdown(SocketShutdown.Send);
                        await Task.Delay(TimeSpan.FromSeconds(1), late.Token);
                        break;
                    case 3:
                        await socket.SendAsync(bytes, late.Token);
                        socket.Close(0);
                        break;
                    default:
                        await socket.SendAsync(bytes, late.Token);
                        break;
                }
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException)
            {
                // The other side had enough of it, or no room.
            }
    }

    /// <summary>Random bytes, or a header that is cut off or has wrong bytes.</summary>
    private byte[] Bytes()
    {
        byte[] bytes = new byte[_random.Next(Longest)];
        _random.NextBytes(bytes);
        int kind = _random.Next(4);
        if (kind == 0)
            return bytes;
        byte[] header = kind == 1 ? DatagramBytes() : StreamBytes();
        if (_random.Next(2) == 0)
            return header[.._random.Next(header.Length)];
        for (int wrong = _random.Next(4); wrong > 0; wrong--)
            header[_random.Next(header.Length)] = (byte)_random.Next(256);
        return [.. header, .. bytes];
    }

    private byte[] DatagramBytes()
    {
        byte[] header = new byte[DatagramHeader.Length];
        new DatagramHeader
        {
            Kind = (DatagramKind)_random.Next(1, 4),
            SourcePort = (ushort)_random.Next(65_536),
            DestinationPort = (ushort)_random.Next(6990, 7030),
            Application = ApplicationHash.Of("App"),
            SenderVersion = Version(),
            MaximalVersion = Version(),
            Marks = (ulong)_random.NextInt64(),
        }.TryWrite(header);
        return header;
    }

    private byte[] StreamBytes()
    {
        string[] names = ["App", "Other", "", new('x', 63)],
            purposes = ["", "hello", "offload", "greet", "sync", "marks"];
        byte[] header = new byte[StreamHeader.MaximalLength];
        new StreamHeader
        {
            Command = (StreamCommand)_random.Next(2),
            SourceAddress = (uint)_random.Next(),
            DestinationAddress = (uint)_random.Next(),
            SourcePort = (ushort)_random.Next(65_536),
            DestinationPort = (ushort)_random.Next(6990, 7030),
            Application = Encoding.UTF8.GetBytes(names[_random.Next(names.Length)]),
            Purpose = Encoding.UTF8.GetBytes(purposes[_random.Next(purposes.Length)]),
            SenderVersion = Version(),
            MaximalVersion = Version(),
        }.TryWrite(header, out int length);
        return header[..length];
    }

    private ulong Version() => VersionCode.Encode(new Version(_random.Next(1, 9), _random.Next(3)));
}
