using System.Collections.Concurrent;
using System.ComponentModel;
using System.Net.Sockets;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Guests.Launch;
using VersionManager.Guests.Model;
using VersionManager.Guests.Registry;
using VersionManager.Kernel.Files;

namespace VersionManager.ProxyService.Folders;

/// <summary>Keeps a symbolic link at each granted socket's host path. Clients connect to the guest's own socket, so the server
/// sees who they are.</summary>
internal sealed class SocketLinks(GrantStore store, string runFolder)
{
    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<GrantedPath, string> _problems = new();

    /// <summary>Why a socket is not published although a version gets clients; null if it is.</summary>
    public string? ProblemOf(GrantedPath grant) => _problems.GetValueOrDefault(grant);

    /// <summary>Points each link to the guest that gets new clients, or removes it if there is none.</summary>
    /// <param name="slotOf">The slot of that guest of an application; null for none.</param>
    /// <param name="report">Gets the application and the text of each new problem.</param>
    public void Publish(Func<string, int?> slotOf, Action<string, string> report)
    {
        lock (_lock)
        {
            foreach (GrantedPath grant in store.All.Where(grant => grant.Kind == FolderKind.Socket))
            {
                try
                {
                    if (slotOf(grant.Application) is { } slot)
                        Link(grant.HostPath, HostFolders.SocketOf(runFolder, slot, grant));
                    else
                        Unlink(grant.HostPath);
                    _problems.TryRemove(grant, out _);
                }
                catch (Exception error)
                    when (error is IOException or UnauthorizedAccessException or Win32Exception or ArgumentException)
                {
                    string problem = $"The socket {grant.HostPath} is not published. {error.Message}";
                    if (problem != ProblemOf(grant))
                        report(grant.Application, problem);
                    _problems[grant] = problem;
                }
            }
        }
    }

    /// <summary>Removes a grant's link, if it has one, and then has the grant forgotten before the link can return.</summary>
    public void Withdraw(GrantedPath grant, Action forget)
    {
        lock (_lock)
        {
            if (grant.Kind == FolderKind.Socket)
                Unlink(grant.HostPath);
            forget();
            _problems.TryRemove(grant, out _);
        }
    }

    private void Link(string path, string target)
    {
        if (FileStatus.Read(Path.GetDirectoryName(target)!, followsLink: false) is not { } guests)
        {
            Unlink(path);
            throw new IOException("The guest started before the grant, or has the isolation 'uml'. Restart the version.");
        }
        using FolderHandle folder = FolderHandle.Create(Path.GetDirectoryName(path)!);
        // A host service that takes over later must be able to create its socket here.
        if (folder.IsNew)
            FileOwner.TryGive(folder.PathOf("."), guests.User, guests.Group);
        string entry = folder.PathOf(Path.GetFileName(path)),
            staged = folder.PathOf(".vmproxy-socket");
        if (new FileInfo(entry).LinkTarget == target)
            return;
        if (!IsOurs(entry) && FileStatus.Read(entry, followsLink: false) is { } present)
        {
            if (!present.IsSocket)
                throw new IOException("Another file is at that path. Remove it.");
            if (HasListener(entry))
                throw new IOException("A program of the host listens there. Stop it.");
        }
        File.Delete(staged);
        File.CreateSymbolicLink(staged, target);
        FileSystemCalls.Rename(staged, entry);
    }

    private void Unlink(string path)
    {
        using FolderHandle? folder = FolderHandle.Find(Path.GetDirectoryName(path)!);
        if (folder?.PathOf(Path.GetFileName(path)) is { } entry && IsOurs(entry))
            File.Delete(entry);
    }

    private bool IsOurs(string entry) =>
        new FileInfo(entry).LinkTarget is { } target && ReleaseRules.Covers(GuestFolders.SocketsIn(runFolder), target);

    private static bool HasListener(string path)
    {
        // Without blocking: a server whose backlog is full would hold up the pause.
        using var probe = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified) { Blocking = false };
        try
        {
            probe.Connect(new UnixDomainSocketEndPoint(path));
            return true;
        }
        catch (SocketException error)
        {
            return error.SocketErrorCode != SocketError.ConnectionRefused;
        }
    }
}
