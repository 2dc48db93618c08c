using VersionManager.Compose.Plans;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Converting;
using VersionManager.Recipes.Postgresql.Copying;
using VersionManager.Recipes.Postgresql.Phases;
using VersionManager.Recipes.Postgresql.Servers;
using VersionManager.Recipes.Supervision;

namespace VersionManager.Recipes.Postgresql.Containers;

/// <summary>Runs the recipe's hooks on two servers in other containers. It reaches them only by SQL.</summary>
internal sealed class ServerSwitch
{
    private const string StartTime = "SELECT pg_postmaster_start_time()::text";

    private readonly PreparedFinalCopy _final = new();
    private readonly Lock _restarting = new();
    private string? _fencedStart;

    private static string[] FenceLines =>
        [.. File.ReadAllLines(Path.Join(Options.Recipe, "inactive.conf")), ServerConfiguration.LoginFence];

    public void Precopy(Hook hook, Journal journal, AgentHost host)
    {
        // The hooks keep files there, and only a guest's start script creates it.
        Directory.CreateDirectory(Options.Sockets);
        if (journal.RunsOlderPrograms)
            OlderPrograms.InstallStubs(hook, host.Relay);
        if (journal.Converts)
            ControlSocket.Serve((_, _, released) => RestartSource(hook, journal, host, released), SourceStop.AgentSocket);
        // The pre-copy opens the sessions of the pause through this socket, as it does in a guest.
        ControlSocket.Serve(
            (command, request, killed) =>
            {
                if (command == ManagerCommands.InstallCopy)
                    InstallCopy(journal, host);
                else
                    _final.Handle(command, new(new Options(request)), killed);
            }
        );
        // The survey has just tried the definitions.
        string tried = journal.RunsOlderPrograms ? "all" : $"all,{Trial.Logical}";
        RunHook(journal.UpgradeId is null ? hook.With(Trial.TriedVariable, tried) : hook, "check", "check");
        RunHook(hook, "copy", "precopy");
    }

    /// <summary>Makes the source read-only, ends its sessions, and copies and verifies the last writes.</summary>
    public void FinalCopy(Hook hook, Journal journal)
    {
        Server source = ConnectToActive(hook, journal);
        using (Session session = source.Open())
        {
            _fencedStart = session.Value<string>(StartTime);
            string endSessions = File.ReadAllText(Options.SqlFile("end-sessions"));
            // A session with temporary tables commits when it exits. Behind the fence, that commit would wait forever.
            session.Execute(endSessions);
            WriteFence(source, session, FenceLines);
            session.Execute(endSessions);
        }
        RunHook(hook, "copy", "final");
    }

    /// <summary>A restart has lifted the fence, so the source may have writes that the target lacks.</summary>
    public void ConfirmFence(Hook hook, Journal journal)
    {
        if (ConnectToActive(hook, journal).Value<string>(StartTime) != _fencedStart)
            throw new HookException("The server restarted during the pause.");
    }

    public static void LiftFence(Hook hook, Journal journal)
    {
        Server source = ConnectToActive(hook, journal);
        using Session session = source.Open();
        string file = Path.Join(VolumeLayout.InContainer.Served(journal.Source), Server.PlainConfiguration);
        if (Files.ReadOrEmpty(file).Contains(ServerConfiguration.LoginFence, StringComparison.Ordinal))
            StoreFence(journal, []);
        // Even if no file has a fence, because an interrupted call may not have got to its reload.
        WriteFence(source, session, []);
    }

    /// <summary>Shortens the shutdown that follows.</summary>
    public static void Checkpoint(Hook hook, Journal journal) => ConnectToActive(hook, journal).Execute("CHECKPOINT");

    public static void Abort(Hook hook) => RunHook(hook.With("VM_OUTCOME", "aborted"), "cleanup", "cleanup");

    /// <summary>Returns whether the source follows from now on.</summary>
    public static bool Commit(Hook hook)
    {
        RunHook(hook.With("VM_OUTCOME", "committed"), "cleanup", "cleanup");
        return FollowState.Load(FollowState.File(new Options(hook))) is { Ended: null };
    }

    public static void Unfollow(Hook hook) => RunHook(hook, "follow", "unfollow");

    /// <summary>Removes the recipe's objects from the active server, whatever state the other is in.</summary>
    public static void TearDown(Hook hook, Journal journal) => Teardown.All(ConnectToActive(hook, journal));

    /// <summary>Gives the target the access rules that the operator has edited since it was made.</summary>
    public static void CarryAccessRules(Journal journal)
    {
        (string from, string to) = (
            VolumeLayout.InContainer.Served(journal.Source),
            VolumeLayout.InContainer.Aside(journal.Target)
        );
        foreach (string name in (string[])["pg_hba.conf", "pg_ident.conf"])
            ServerConfiguration.CarryFile(Path.Join(from, name), Path.Join(to, name));
    }

    // Unlike the file in memory, the data directory keeps a fence through a restart.
    private static void StoreFence(Journal journal, string[] lines) =>
        ServerConfiguration.Add(
            VolumeLayout.InContainer.Served(journal.Source),
            journal.Profile!.Settings + string.Concat(lines.Select(line => line + "\n")),
            journal.Source.Facts.Major
        );

    private void RestartSource(Hook hook, Journal journal, AgentHost host, CancellationToken released)
    {
        lock (_restarting)
        {
            StoreFence(journal, FenceLines);
            // A restart before that would have lifted the fence.
            ConfirmFence(hook, journal);
            host.Ask(ContainerAction.StopSource);
            released.WaitHandle.WaitOne();
            host.Ask(ContainerAction.StartSource);
            Server source = ConnectToActive(hook, journal);
            using Session session = source.Open();
            WriteFence(source, session, FenceLines);
            _fencedStart = session.Value<string>(StartTime);
            StoreFence(journal, []);
        }
    }

    private void InstallCopy(Journal journal, AgentHost host)
    {
        string data = VolumeLayout.InContainer.Aside(journal.Target);
        var swap = new DataSwap(data);
        ServerConfiguration.Carry(data, swap.Copy);
        ServerConfiguration.Add(swap.Copy, journal.Profile!.Settings, journal.Target.Facts.Major);
        lock (_restarting)
        {
            host.Ask(ContainerAction.StopTarget);
            swap.Install(journal.Id);
            host.Ask(ContainerAction.StartTarget);
        }
    }

    private static void RunHook(Hook hook, string command, string phase)
    {
        Hook run = hook.With("VM_PHASE", phase);
        try
        {
            new PostgresqlRecipe().Run(run, command, []);
        }
        finally
        {
            hook.Activity = run.Activity;
        }
    }

    private static Server ConnectToActive(Hook hook, Journal journal)
    {
        var options = new Options(hook);
        return Server.Connect(options, journal.Active.Label, VolumeLayout.InContainer.Served(journal.Active), options.Password);
    }

    // Only the server can write to its container's memory. A new session shows what the postmaster has loaded.
    private static void WriteFence(Server server, Session session, string[] lines)
    {
        const string LoadTime = "SELECT pg_conf_load_time()::text";
        string before = server.Value<string>(LoadTime);
        string rows = string.Join(',', lines.Select(line => $"$line${line}$line$"));
        session.Execute($"COPY (SELECT unnest(ARRAY[{rows}]::text[])) TO '{ServerConfiguration.FenceFile}'");
        session.Execute("SELECT pg_reload_conf()");
        Waiting.Until(() => server.Value<string>(LoadTime) != before, TimeSpan.FromSeconds(5), "The server has not reloaded");
        const string IsApplied = """
            SELECT count(*) = 2 FROM pg_file_settings WHERE sourcefile = $1 AND name ~ 'read_only|preload' AND applied
            """;
        if (lines is not [] && !session.Value<bool>(IsApplied, ServerConfiguration.FenceFile))
            throw new HookException(
                "The server's configuration has an error, or overrides default_transaction_read_only or local_preload_libraries."
            );
    }
}
