using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Postgresql.Handovers;

/// <summary>Changes how the plan's unit stops and starts Patroni during a handover. The changes are in /run.</summary>
internal sealed class PatroniUnit(Hook hook)
{
    private string DropIns => $"/run/systemd/system/{hook["VM_UNIT"]}.d";

    private string StartFile => $"{DropIns}/start-vmproxy.conf";

    private string StopFile => $"{DropIns}/stop-vmproxy.conf";

    private string LinesFile => $"/run/postgresql-{hook.Require("VM_APPLICATION")}.lock-lines";

    /// <summary>Returns a directive that appends lines to a file, whose path must be plain, once Patroni has stopped.</summary>
    public string AppendAtStop(string file, string lines)
    {
        Write(LinesFile, lines);
        return $"ExecStopPost=-/bin/sh -c 'cat {LinesFile} >>{file} && sync {file}'";
    }

    /// <summary>On SIGTERM, Patroni would give up the leader's lock, and a standby would take over.</summary>
    public void KeepLeaderAtStop(string user, string bin, string data, string directive = "")
    {
        Write(
            StopFile,
            $"""
            [Service]
            ExecStop=
            ExecStop=-/bin/sh -c 'kill -STOP $MAINPID; exec setpriv --reuid={user} {bin}/pg_ctl stop -D {data} -m fast -t 3600'
            KillMode=control-group
            KillSignal=SIGKILL
            SuccessExitStatus=SIGKILL
            TimeoutStopSec=1h
            {directive}

            """
        );
        Systemd.Reload();
    }

    /// <summary>The TCP port is held until the leader has been promoted, so the next start logs in on the socket.</summary>
    public void StartOnSocket(PatroniOrigin patroni)
    {
        // Patroni merges the files of a folder.
        string folder = $"/run/patroni-{hook.Require("VM_APPLICATION")}";
        string configuration = patroni.Start.Split(' ')[^1];
        Files.DeleteFolder(folder);
        Write($"{folder}/~socket.yml", "postgresql: { use_unix_socket: true }\n");
        if (!Directory.Exists(configuration))
            File.CreateSymbolicLink($"{folder}/host.yml", configuration);
        foreach (string file in HostPaths.Entries(configuration).Where(file => Path.GetFileName(file)[0] != '.'))
            File.CreateSymbolicLink($"{folder}/{Path.GetFileName(file)}", file);
        Write(
            StartFile,
            $"""
            [Service]
            ExecStart=
            ExecStart={patroni.Start[..^configuration.Length]}{folder}
            ExecStartPost=-+/bin/sh -c 'rm {StartFile} && systemctl daemon-reload'

            """
        );
    }

    public void Restore() => Array.ForEach([StartFile, StopFile, LinesFile], Files.Delete);

    private static void Write(string file, string text)
    {
        HostPaths.CreateOpen(HostPaths.Parent(file));
        Host.Install(file, RawText.From(text), "644");
    }
}
