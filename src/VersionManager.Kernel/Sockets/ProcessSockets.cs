using System.Globalization;
using System.Net;
using VersionManager.Kernel.Processes;
using static Tmds.Linux.LibC;

namespace VersionManager.Kernel.Sockets;

/// <summary>Copies the sockets of another process.</summary>
internal static class ProcessSockets
{
    /// <summary>The sockets, with their numbers in that process. A copy keeps a socket open, so each is valid only until the
    /// next item.</summary>
    /// <exception cref="IOException">A socket cannot be copied.</exception>
    public static IEnumerable<(int Number, SharedSocket Socket)> Of(int process)
    {
        foreach (string link in DescriptorLinks(process))
        {
            if (SocketName(link) is not { } name)
                continue;
            int number = int.Parse(Path.GetFileName(link), CultureInfo.InvariantCulture);
            using SharedSocket? copy = Copy(process, number);
            if (copy is not null)
                yield return (number, copy);
            // The kernel refuses as soon as a process starts to exit.
            else if (Native.LibC.Error != ESRCH && SocketName(link) == name)
                throw new IOException($"pidfd_getfd(2) failed for {link}.");
        }
    }

    /// <inheritdoc cref="DescriptorCalls.CopyOf"/>
    public static SharedSocket? Copy(int process, int number) => SharedSocket.Of(DescriptorCalls.CopyOf(process, number));

    /// <summary>Where a process accepts TCP connections. A listener for both families has two entries.</summary>
    public static IEnumerable<IPEndPoint> ListenersOf(int process)
    {
        foreach ((_, SharedSocket socket) in Of(process))
        {
            if (!socket.IsListening || socket.LocalName is not IPEndPoint name)
                continue;
            yield return name;
            if (name.Address.Equals(IPAddress.IPv6Any) && socket.Get<int>(SOL_IPV6, IPV6_V6ONLY) == 0)
                yield return new IPEndPoint(IPAddress.Any, name.Port);
        }
    }

    private static string[] DescriptorLinks(int process)
    {
        string folder = string.Create(CultureInfo.InvariantCulture, $"/proc/{process}/fd");
        try
        {
            return Directory.GetFileSystemEntries(folder);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException && ProcessStatus.Read(process) is null)
        {
            return [];
        }
    }

    private static string? SocketName(string link) =>
        new FileInfo(link).LinkTarget is { } target && target.StartsWith("socket:", StringComparison.Ordinal) ? target : null;
}
