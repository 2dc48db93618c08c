using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Dumps;

/// <summary>Scripts for what belongs to no database: roles, ALTER SYSTEM settings, and the names of databases.</summary>
internal sealed class Roles(ServerPair servers)
{
    /// <summary>Makes a server's ALTER SYSTEM settings equal to those of this one. It cannot run in a transaction.</summary>
    public static string SettingsScript(Server server) => Text("reset-settings") + server.Psql().Scripts("export-settings").Run();

    /// <summary>Creates the roles that the target lacks, unable to log in, so that the copies can refer to them.</summary>
    public void Add(bool withPrivileges) =>
        servers.Target.Load(
            $"\\set privileges {withPrivileges}\n{servers.Source.Psql().Scripts("export-roles").Run()}{Text("add-roles")}"
        );

    /// <summary>The statements that make the target's roles and tablespaces equal to those that a server has now.</summary>
    public string Script(Server server) =>
        server.Psql().Scripts("export-roles").Run()
        + Text("reset-roles")
        + DumpAdapter.Adapt(server.Client("pg_dumpall", null, "--roles-only").Run(), servers.Target.Major)
        + server.Psql().Scripts("export-role-defaults", "export-tablespaces").Run();

    /// <summary>One transaction that exchanges the target's databases for the complete copies.</summary>
    public string SwapScript() =>
        $"BEGIN;\n{servers.Source.Psql().Scripts("export-swap").Run()}{Script(servers.Source)}COMMIT;\n" + Text("restart-cron");

    /// <summary>Returns the target to its present state, before or after the swap.</summary>
    public string UndoScript() =>
        $"BEGIN;\n{servers.Target.Psql().Scripts("export-undo").Run()}{Script(servers.Target)}COMMIT;\n"
        + SettingsScript(servers.Target);

    private static string Text(string name) => RawText.ReadFile(Options.SqlFile(name));
}
