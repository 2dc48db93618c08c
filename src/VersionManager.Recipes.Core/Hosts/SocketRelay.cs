using System.Diagnostics;
using System.Net.Sockets;
using Microsoft.Win32.SafeHandles;

namespace VersionManager.Recipes.Hosts;

/// <summary>Joins two connections, also of different networks, beyond the end of this process.</summary>
public static class SocketRelay
{
    /// <summary>A process copies each direction. It exits when its input ends, or when its next write fails.</summary>
    public static void Start(Socket first, Socket second)
    {
        using SafeFileHandle discarded = File.OpenNullHandle();
        foreach ((Socket from, Socket to) in new[] { (first, second), (second, first) })
        {
            var start = new ProcessStartInfo("cat")
            {
                StandardInputHandle = new SafeFileHandle(from.Handle, ownsHandle: false),
                StandardOutputHandle = new SafeFileHandle(to.Handle, ownsHandle: false),
                StandardErrorHandle = discarded,
                WorkingDirectory = "/",
            };
            start.Environment.Clear();
            Process.StartAndForget(start);
        }
    }
}
