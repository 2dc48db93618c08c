using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Pooling;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Handovers;

/// <summary>A PgBouncer of the host.</summary>
/// <param name="Port">Its TCP port.</param>
/// <param name="Databases">The rows of SHOW DATABASES; null if its console cannot be read.</param>
/// <param name="Mode">Its default pool_mode.</param>
/// <param name="Admin">An admin user that can log in at 127.0.0.1; null if none is known.</param>
/// <param name="Password">That user's password.</param>
internal sealed record PoolerImport(
    int Port,
    List<Dictionary<string, string>>? Databases,
    string Mode = "",
    string? Admin = null,
    string Password = ""
)
{
    public static readonly Rule PoolerNotPaused = Rule.Warning(
        Harm.None,
        "Switches and restarts will not pause the PgBouncer at port {port}, because {reason}.",
        "Use pool_mode = transaction, and set PGBOUNCER_HOST, PGBOUNCER_USER and PGBOUNCER_PASSWORD for one of its admin_users."
    );
    public static readonly Rule PoolerEnds = Rule.Warning(
        Harm.Access,
        "The PgBouncer at port {port} stops with the export.",
        "Move its clients to the server's own port or to a PgBouncer of the host first."
    );

    public static PoolerImport[] Observe(Hook hook, ServerProcess server) =>
        [
            .. from listener in Listener
                .All()
                .Join(HostProcess.Named("pgbouncer"), each => each.Process, id => id, (each, _) => each)
            group listener by listener.Process into process
            where process.Any(listener => listener.Port > 0)
            select Observe(hook, server, [.. process]),
        ];

    public static void Plan(ImportFacts facts, ImportDraft draft)
    {
        foreach (PoolerImport pooler in facts.Poolers.DistinctBy(pooler => pooler.Port))
            pooler.PlanOne(facts, draft);
        if (facts.HasPoolerPort)
            draft.Note($"{Pooler.Effects}.");
    }

    /// <summary>The password of a user in an auth_file, unless that has only its hash.</summary>
    public static string? PasswordIn(string users, string user) =>
        users
            .Split('\n')
            .Select(line => line.Replace("\"\"", "\0").Split('"'))
            .Where(parts => parts is ["", var name, _, _, _, ..] && name.Replace('\0', '"') == user)
            .Select(parts => parts[3].Replace('\0', '"'))
            .LastOrDefault(secret =>
                !secret.StartsWith("SCRAM-SHA-256$", StringComparison.Ordinal)
                && secret is not (['m', 'd', '5', ..] and { Length: 35 })
            );

    /// <summary>Hooks send the superuser's password if there is no other, so another account's pooler needs its own.</summary>
    public static string? SecretOf(Hook hook, string users, string user, bool isOwn) =>
        (hook["PGBOUNCER_PASSWORD"] ?? PasswordIn(users, user)) is [_, ..] secret ? secret
        : isOwn ? hook["POSTGRES_PASSWORD"] ?? ""
        : null;

    // On its socket, PgBouncer admits its own account as the user "pgbouncer".
    private static PoolerImport Observe(Hook hook, ServerProcess server, Listener[] listeners)
    {
        int port = listeners.First(listener => listener.Port > 0).Port;
        try
        {
            HostProcess process = HostProcess.Find(listeners[0].Process) ?? throw new IOException();
            // Another account must not run the server's program, and any user can call a process pgbouncer.
            bool isOwn = process.Account.User == server.Account.User;
            string psql = $"{server.Bin}/psql";
            if (
                !isOwn
                && !(Host.IsRoots(psql) && Host.IsRoots(process.Program) && Path.GetFileName(process.Program) == "pgbouncer")
            )
                throw new IOException();
            return process.Visit(() => Observe(hook, psql, process, port, listeners, isOwn));
        }
        catch (Exception error) when (Hook.IsExpected(error))
        {
            return new(port, Databases: null);
        }
    }

    private static PoolerImport Observe(Hook hook, string psql, HostProcess process, int port, Listener[] listeners, bool isOwn)
    {
        string socket = HostPaths.Parent(listeners.FirstOrDefault(listener => listener.Port == 0)?.Address ?? "/nonexistent/");
        PoolerConsole At(string host, string user, string password) =>
            new(host, PoolerConsole.Login(Host.Command(psql), host, $"{port}", user, password), []);
        PoolerConsole console = At(socket, "pgbouncer", "");
        Dictionary<string, string> settings = console.Show("CONFIG").ToDictionary(row => row["key"], row => row["value"]);
        string file = Path.Combine(process.Folder, settings["auth_file"]);
        string users = HostFiles.IsFile(file) ? RawText.Decode(HostFiles.Read(file)) : "";
        (string? admin, string password) = (
            from user in settings["admin_users"].Split([',', ' '], StringSplitOptions.RemoveEmptyEntries)
            where user == (hook["PGBOUNCER_USER"] ?? user)
            let secret = SecretOf(hook, users, user, isOwn)
            where secret is not null && At("127.0.0.1", user, secret).Psql.With("-c", "SHOW VERSION").TryText() is not null
            select (user, secret)
        ).FirstOrDefault();
        return new(port, console.Show("DATABASES"), settings["pool_mode"], admin, password ?? "");
    }

    private void PlanOne(ImportFacts facts, ImportDraft draft)
    {
        // The databases of a wildcard entry appear only when they are used.
        Dictionary<string, string>[] all = [.. (Databases ?? []).Where(row => row["name"] != "pgbouncer")];
        Dictionary<string, string>[] ours = [.. all.Where(row => row["port"] == facts.Process.Port && IsThisHost(row["host"]))];
        if (all.Length > 0 && ours.Length == 0)
            return;
        string? obstacle =
            Databases is null ? "its console cannot be read"
            : (ours is [] ? [""] : ours.Select(row => row["pool_mode"])).Any(mode => (mode == "" ? Mode : mode) == "session")
                ? "it has session pools"
            : Admin is null ? "no admin user can log in at 127.0.0.1"
            : draft.Settings.ContainsKey(Variable.PoolerHost.Name) ? "only one port can be paused"
            : null;
        if (obstacle is not null)
        {
            draft.Findings.Add(PoolerNotPaused.Of(Port, obstacle));
            return;
        }
        draft.Settings[Variable.PoolerHost.Name] = "127.0.0.1";
        draft.Settings[Variable.PoolerPort.Name] = $"{Port}";
        draft.Settings[Variable.PoolerUser.Name] = Admin!;
        if (Password != "")
            draft.Secrets[Variable.PoolerPassword.Name] = Password;
        if (ours.Length < all.Length)
            draft.Settings[Variable.PoolerDatabases.Name] = string.Join(',', ours.Select(row => row["name"]));
        if (draft.HostPorts is not null || Port != 6432)
        {
            draft.HostPorts = [.. draft.HostPorts ?? [], $"tcp/{Port}"];
            draft.Note($"Later releases need tcp/{Port} in -HostPort, to reach PgBouncer.");
        }
        draft.Note($"Switches, rollbacks and restarts will pause the PgBouncer at port {Port}. Imports and exports do not.");

        bool IsThisHost(string host) =>
            host is "" or ['/', ..] or "localhost" or "::1" or ['1', '2', '7', '.', ..] || facts.Served.Contains(host);
    }
}
