namespace VersionManager.ServerCases.Postgresql;

/// <summary>Releases of the postgresql recipe, and their client.</summary>
public static class Psql
{
    public static Release Release(string version, string programs) =>
        Harness.Release.Of("postgresql", version).WithVariable("POSTGRES_BIN", programs).WithVariable("POSTGRES_PASSWORD", "it's \\ $x");

    /// <summary>Runs a script as the superuser, at the guest's own socket, and returns the rows.</summary>
    public static async Task<string[]> SqlAsync(this Guest guest, string script, string database = "postgres") =>
        (await guest.TrySqlAsync(script, database)).Require("psql").Lines;

    public static Task<Output> TrySqlAsync(this Guest guest, string script, string database = "postgres") =>
        guest.TryRunAsync(
            [$"{guest.Release.Environment["POSTGRES_BIN"]}/psql", "-XAtq", "--set=ON_ERROR_STOP=1", "--host=/tmp/postgresql", database],
            script
        );
}
