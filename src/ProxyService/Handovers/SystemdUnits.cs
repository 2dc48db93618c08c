using VersionManager.Contracts.Control;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Handovers;

/// <summary>Starts and stops systemd units, and keeps one from starting while a guest has its data.</summary>
/// <remarks>A drop-in makes the start depend on the absence of a marker file. Unlike a mask, that works for a unit in /etc, and a
/// package's scripts that start the unit do not fail. It also needs no reload in the pause.</remarks>
internal sealed class SystemdUnits(HostShell shell)
{
    private const string DropIn = "50-vmproxy.conf",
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
        string output = await shell.RunAsync(
            application,
            ["systemctl", "show", "--property=Id,LoadState,ActiveState,TriggeredBy,BoundBy", unit],
            cancellation
        );
        ILookup<string, string> values = output.Split('\n').Select(line => line.Split('=', 2)).ToLookup(p => p[0], p => p[^1]);
        return new UnitStatus(
            Value("Id"),
            Value("LoadState") == "loaded",
            Value("ActiveState"),
            Value("TriggeredBy"),
            Value("BoundBy")
        );

        string Value(string name) => values[name].FirstOrDefault("");
    }

    // Units that require this one go on, and their connections wait.
    public Task StopAsync(string application, string unit, CancellationToken cancellation) =>
        shell.RunAsync(application, ["systemctl", "stop", "--job-mode=ignore-dependencies", unit], cancellation);

    public async Task StartAsync(string application, string unit, TimeSpan timeout, CancellationToken cancellation)
    {
        File.Delete(Path.Combine(Directory.CreateDirectory(FolderOf(unit)).FullName, Marker));
        FolderSync.Flush(FolderOf(unit));
        await shell.RunAsync(application, ["systemctl", "start", unit], timeout, isScoped: false, cancellation);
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

    private static string FolderOf(string unit) => $"/etc/systemd/system/{unit}.d";
}

/// <summary>What systemd says about a unit.</summary>
/// <param name="Id">Its full name, also if it was named by an alias.</param>
/// <param name="IsLoaded">Whether it exists, and is not masked.</param>
/// <param name="State">Its <c>ActiveState</c>.</param>
/// <param name="TriggeredBy">The sockets, timers and paths that start it.</param>
/// <param name="BoundBy">The units that stop with it.</param>
internal sealed record UnitStatus(string Id, bool IsLoaded, string State, string TriggeredBy, string BoundBy)
{
    public bool IsStopped => State is "inactive" or "failed";
}
