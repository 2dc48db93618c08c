using VersionManager.Contracts;
using VersionManager.Guests.Launch;
using VersionManager.Guests.Registry;
using VersionManager.Kernel.Processes;

namespace VersionManager.Guests.Recovery;

/// <summary>A running guest as <c>/proc</c> shows it, without the help of any stored file.</summary>
/// <param name="Isolation">What isolates the guest.</param>
/// <param name="Process">The agent, or the kernel of User-mode Linux.</param>
/// <param name="Application">The agent's children; empty in User-mode Linux, whose processes the host cannot signal.</param>
internal sealed record LiveGuest(Isolation Isolation, NodeProcess Process, IReadOnlyList<NodeProcess> Application)
{
    /// <summary>The guest in a slot; null if no application can be running there.</summary>
    public static LiveGuest? Find(GuestFolders folders)
    {
        Entry[] all =
        [
            .. GuestProcesses
                .Find(folders.MountPoint)
                .Select(Read)
                .OfType<Entry>()
                .OrderBy(entry => entry.Process.StartTicks)
                .ThenBy(entry => entry.Process.Id),
        ];
        if (
            Array.Find(all, entry => entry.CommandLine.EndsWith(GuestLayout.Agent + "\0init\0", StringComparison.Ordinal)) is
            { } agent
        )
        {
            NodeProcess[] children = [.. all.Where(entry => entry.Parent == agent.Process.Id).Select(entry => entry.Process)];
            return children.Length == 0 ? null : new LiveGuest(Isolation.Namespace, agent.Process, children);
        }
        // Helper processes can outlive a kernel, but they do not lead its session.
        return
            all is [var kernel, ..]
            && kernel.Session == kernel.Process.Id
            && kernel.CommandLine.Contains("linux.uml", StringComparison.Ordinal)
            ? new LiveGuest(Isolation.Uml, kernel.Process, [])
            : null;
    }

    private static Entry? Read(int id)
    {
        try
        {
            return ProcessStatus.Read(id) is { } status && NodeProcess.Find(id) is { } process
                ? new Entry(process, status.Parent, status.Session, File.ReadAllText($"/proc/{id}/cmdline"))
                : null;
        }
        catch (IOException)
        {
            // The process has exited.
            return null;
        }
    }

    private sealed record Entry(NodeProcess Process, int Parent, int Session, string CommandLine);
}
