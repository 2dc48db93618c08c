using System.Net.Sockets;

namespace FakeNode;

/// <summary>A stand-in for <c>vmproxy</c>, with the few commands that run in a node's shell, and <c>fleet</c>: fake nodes for
/// another program.</summary>
internal static class Program
{
    // Every SSH session runs connect. Asynchronous code would give each one much more to compile.
    private static int Main(string[] arguments) =>
        arguments is ["connect", ..]
            ? Bridge(arguments[Array.IndexOf(arguments, "--socket") + 1])
            : RunAsync(arguments).GetAwaiter().GetResult();

    private static async Task<int> RunAsync(string[] arguments)
    {
        Dictionary<string, string> options = [];
        for (int i = 1; i + 1 < arguments.Length; i += 2)
            options[arguments[i]] = arguments[i + 1];
        switch (arguments.FirstOrDefault())
        {
            case "fleet":
                await FakeFleet.RunAsync(Console.In, Console.Out);
                return 0;
            case "check":
                return 0;
            case "serve":
                await using (CannedApi api = await CannedApi.StartAsync(Path.Combine(options["--run-folder"], "vmproxy.sock")))
                    await api.StoppedAsync();
                return 0;
            case "uninstall-network":
                File.AppendAllText(Path.Combine(Path.GetDirectoryName(options["--state-folder"])!, "cleaned"), "");
                return 0;
            default:
                await Console.Error.WriteLineAsync($"'{arguments.FirstOrDefault()}' is not a command of the fake daemon.");
                return 64;
        }
    }

    private static int Bridge(string path)
    {
        using Socket socket = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            socket.Connect(new UnixDomainSocketEndPoint(path));
        }
        catch (SocketException error)
        {
            Console.Error.WriteLine($"The control API's socket {path} does not answer: {error.Message}");
            return 1;
        }
        using NetworkStream stream = new(socket);
        new Thread(() => SendInput(stream)) { IsBackground = true }.Start();
        stream.CopyTo(Console.OpenStandardOutput());
        return 0;
    }

    private static void SendInput(NetworkStream stream)
    {
        try
        {
            Console.OpenStandardInput().CopyTo(stream);
            stream.Socket.Shutdown(SocketShutdown.Send);
        }
        catch (Exception error) when (error is IOException or SocketException or ObjectDisposedException)
        {
            // The daemon has closed the connection, so the process is about to exit.
        }
    }
}
