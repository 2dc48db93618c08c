using VersionManager.Contracts.Control;
using VersionManager.Contracts.Units;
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
        var status = UnitStatus.Parse(await shell.RunAsync(application, ["systemctl", "show", unit], cancellation));
        IEnumerable<string> files = status.Files.Where(file =>
            File.Exists(file) && !file.EndsWith("-vmproxy.conf", StringComparison.Ordinal)
        );
        return status with { Directives = [.. files.SelectMany(file => UnitDirective.Parse(file, File.ReadAllText(file)))] };
    }

    /// <summary>The address filter of a unit and its slices; null for none.</summary>
    public async Task<AddressFilter?> ReadFilterAsync(string application, UnitStatus unit, CancellationToken cancellation)
    {
        string[] show =
        [
            "systemctl",
            "show",
            "--property=IPAddressAllow,IPAddressDeny",
            "--",
            .. UnitRestrictions.SlicesOf(unit),
        ];
        return UnitRestrictions.FilterOf(unit, UnitStatus.Parse(await shell.RunAsync(application, show, cancellation)));
    }

    /// <summary>The unit for which a process listens on a port; null for none.</summary>
    public async Task<string?> FindOwnerAsync(string application, string port, int process, CancellationToken cancellation) =>
        process == 1
            ? PortOwner.SocketUnit(
                await shell.RunAsync(application, ["systemctl", "list-sockets", "--full", "--no-legend"], cancellation),
                port
            )
            : UnitStatus.ServiceOf(process);

    // Units that require this one go on, and their connections wait.
    public Task StopAsync(string application, string unit, CancellationToken cancellation) =>
        shell.RunAsync(application, ["systemctl", "stop", "--job-mode=ignore-dependencies", unit], cancellation);

    /// <summary>Stops a unit, and kills it after the timeout if it has never finished its start.</summary>
    /// <remarks>MariaDB can hang if it gets SIGTERM while it starts, and its unit has SendSIGKILL=no.</remarks>
    public async Task AbortAsync(string application, string unit, TimeSpan timeout, CancellationToken cancellation)
    {
        const string StopOrKill =
            """timeout "$1" systemctl stop --job-mode=ignore-dependencies "$0" || systemctl kill --signal=KILL "$0" """;
        if ((await ReadAsync(application, unit, cancellation)).HasUnfinishedStart)
            await shell.RunAsync(
                application,
                ["sh", "-c", StopOrKill + "|| :", unit, $"{(long)timeout.TotalSeconds}"],
                cancellation
            );
        await StopAsync(application, unit, cancellation);
    }

    /// <summary>Stops a unit with SIGKILL. The queued stop keeps systemd from restarting it.</summary>
    public async Task KillAsync(string application, string unit, CancellationToken cancellation)
    {
        const string Kill = """
            systemctl stop --no-block --job-mode=ignore-dependencies "$0"; systemctl kill --signal=KILL "$0"
            systemctl stop --job-mode=ignore-dependencies "$0"; systemctl reset-failed "$0" || :
            """;
        await shell.RunAsync(application, ["sh", "-c", Kill, unit], cancellation);
    }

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
    /// <param name="application">The application that has its data.</param>
    /// <param name="unit">The unit.</param>
    /// <param name="isTrial">Whether a start may still be reverted, so that a reboot must not repeat it.</param>
    /// <param name="cancellation">Cancels the operation.</param>
    public async Task BlockAsync(string application, string unit, bool isTrial, CancellationToken cancellation)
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
        File.Delete(PermitOf(unit));
        WriteDropIn(unit, DropIn, isTrial ? $"{text}ConditionPathExists={PermitOf(unit)}\n" : text);
        await shell.RunAsync(application, ["systemctl", "daemon-reload"], cancellation);
    }

    /// <summary>Writes a drop-in, or deletes it if there is no text. It applies after the next block or unblock.</summary>
    public static void WriteDropIn(string unit, string name, string? text)
    {
        string folder = Directory.CreateDirectory(FolderOf(unit)).FullName,
            path = Path.Combine(folder, name);
        if (text is null)
        {
            File.Delete(path);
            return;
        }
        AtomicFile.Write(path, System.Text.Encoding.UTF8.GetBytes(text));
        File.SetUnixFileMode(path, (UnixFileMode)0b110_100_100);
        FolderSync.Flush(Path.GetDirectoryName(folder)!);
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
        File.Delete(PermitOf(unit));
    }

    /// <summary>The folder of a unit's drop-ins.</summary>
    public static string FolderOf(string unit) => $"/etc/systemd/system/{unit}.d";

    /// <summary>The file whose presence blocks a unit.</summary>
    public static string MarkerOf(string unit) => Path.Combine(FolderOf(unit), Marker);

    private static void RemoveMarker(string unit)
    {
        if (!File.Exists(MarkerOf(unit)) && !File.Exists(Path.Combine(FolderOf(unit), DropIn)))
            return;
        File.WriteAllBytes(PermitOf(unit), []);
        File.Delete(Path.Combine(FolderOf(unit), Marker));
        FolderSync.Flush(FolderOf(unit));
    }

    private static string PermitOf(string unit) => $"/run/vmproxy-may-start.{unit}";
}
