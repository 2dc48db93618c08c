using VersionManager.Contracts.Control;
using VersionManager.Kernel.Processes;
using VersionManager.ProxyService.Folders;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Handovers;

/// <summary>Starts and stops systemd units, and keeps one from starting while a guest has its data.</summary>
/// <remarks>A drop-in makes the start depend on the absence of a marker file. Unlike a mask, that works for a unit in /etc, and a
/// package's scripts that start the unit do not fail. It also needs no reload in the pause.</remarks>
internal sealed class SystemdUnits(HostShell shell)
{
    // Last, because another drop-in can reset the conditions before it.
    private const string DropIn = "zz-vmproxy.conf",
        Marker = "vmproxy.blocked";

    /// <exception cref="RefusalException">The name is not that of a service.</exception>
    public static void CheckName(string unit)
    {
        if (
            unit is not [not ('-' or '.'), ..]
            || !unit.All(c => char.IsAsciiLetterOrDigit(c) || ":_.@-".Contains(c, StringComparison.Ordinal))
        )
            throw new RefusalException(
                ProblemCode.InvalidRequest,
                "The unit's name may contain only letters, digits and : _ . @ -",
                "For any other service, give its stop and start commands."
            );
        if (!HostShell.HasSystemd)
            throw new RefusalException(
                ProblemCode.HandoverBlocked,
                $"This host does not run systemd, so it has no unit {unit}.",
                "Give the service's port with a recipe, or its stop and start commands without one."
            );
    }

    public async Task<UnitStatus> ReadAsync(string application, string unit, CancellationToken cancellation)
    {
        string output = await shell.RunAsync(application, ["systemctl", "show", unit], cancellation);
        return new UnitStatus(output.Split('\n').Select(line => line.Split('=', 2)).ToLookup(pair => pair[0], pair => pair[^1]));
    }

    // Units that require this one go on, and their connections wait.
    public Task StopAsync(string application, string unit, CancellationToken cancellation) =>
        shell.RunAsync(application, ["systemctl", "stop", "--job-mode=ignore-dependencies", unit], cancellation);

    /// <summary>Queues the unit's start.</summary>
    public Task BeginStartAsync(string application, string unit, CancellationToken cancellation)
    {
        RemoveMarker(unit);
        return shell.RunAsync(application, ["systemctl", "start", "--no-block", unit], cancellation);
    }

    public async Task StartAsync(string application, string unit, TimeSpan timeout, CancellationToken cancellation)
    {
        RemoveMarker(unit);
        try
        {
            await shell.RunAsync(application, ["systemctl", "start", unit], timeout, cancellation);
        }
        catch (RefusalException)
        {
            // A unit that has hit its start limit would refuse the next attempt too.
            await shell.RunAsync(application, ["sh", "-c", "systemctl reset-failed \"$0\" || :", unit], cancellation);
            throw;
        }
    }

    /// <summary>Keeps the unit from starting, also after a reboot. If it runs, it goes on.</summary>
    public async Task BlockAsync(string application, string unit, CancellationToken cancellation)
    {
        string folder = Directory.CreateDirectory(FolderOf(unit)).FullName,
            marker = Path.Combine(folder, Marker);
        string text = $"""
            # VersionManager has taken over this service as the application '{application}'. Export-AppVersion hands it back.
            # Starting it beside the guest can destroy its data, and after an upgrade its data is out of date.
            [Unit]
            ConditionPathExists=!{marker}

            """;
        AtomicFile.Write(marker, []);
        AtomicFile.Write(Path.Combine(folder, DropIn), System.Text.Encoding.UTF8.GetBytes(text));
        File.SetUnixFileMode(Path.Combine(folder, DropIn), (UnixFileMode)0b110_100_100);
        FolderSync.Flush(Path.GetDirectoryName(folder)!);
        await shell.RunAsync(application, ["systemctl", "daemon-reload"], cancellation);
    }

    /// <summary>Removes what <see cref="BlockAsync"/> has added.</summary>
    public async Task UnblockAsync(string application, string unit, CancellationToken cancellation)
    {
        string folder = Directory.CreateDirectory(FolderOf(unit)).FullName;
        File.Delete(Path.Combine(folder, Marker));
        File.Delete(Path.Combine(folder, DropIn));
        FolderSync.Flush(folder);
        if (!Directory.EnumerateFileSystemEntries(folder).Any())
            Directory.Delete(folder);
        await shell.RunAsync(application, ["systemctl", "daemon-reload"], cancellation);
    }

    private static void RemoveMarker(string unit)
    {
        if (!Directory.Exists(FolderOf(unit)))
            return;
        File.Delete(Path.Combine(FolderOf(unit), Marker));
        FolderSync.Flush(FolderOf(unit));
    }

    private static string FolderOf(string unit) => $"/etc/systemd/system/{unit}.d";
}

/// <summary>What systemd says about a unit.</summary>
/// <param name="Properties">The lines of <c>systemctl show</c>, by name.</param>
internal sealed record UnitStatus(ILookup<string, string> Properties)
{
    private static readonly string[] Restrictions = ["Transient", "RefuseManualStart", "RefuseManualStop"];

    /// <summary>Its full name, also if it was named by an alias.</summary>
    public string Id => this["Id"];

    public string State => this["ActiveState"];

    /// <summary>The property that keeps systemctl from stopping the unit and starting it again; null for none.</summary>
    public string? FindRestartObstacle() =>
        this["LoadState"] != "loaded" ? $"LoadState={this["LoadState"]}"
        : Restrictions.FirstOrDefault(name => this[name] == "yes") is { } restriction ? $"{restriction}=yes"
        : null;

    /// <summary>Describes a process of another unit that uses one of the state folders; null for none.</summary>
    public static string? FindOtherUser(List<UnitStatus> own, IEnumerable<FolderGrant> grants) =>
        grants
            .Where(grant => grant.Kind == FolderKind.State)
            .Select(grant => FolderUsers.Find(HostPaths.Resolve(grant), process => own.Exists(unit => unit.Contains(process))))
            .FirstOrDefault(user => user is not null);

    /// <summary>A property's first value; empty if it has none.</summary>
    public string this[string name] => Properties[name].FirstOrDefault("");

    private bool Contains(int process) =>
        File.ReadLines(FormattableString.Invariant($"/proc/{process}/cgroup")).Any(line => line.Split('/').Contains(Id));
}
