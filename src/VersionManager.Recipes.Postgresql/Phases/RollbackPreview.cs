using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Copying;
using VersionManager.Recipes.Postgresql.Servers;
using VersionManager.Recipes.Postgresql.Verifying;

namespace VersionManager.Recipes.Postgresql.Phases;

/// <summary>
/// Runs the check of a rollback for the follow hook, so that its report cannot disagree with Undo-AppUpgrade. The check reads
/// every database's catalog, so its result is kept until its inputs change, or for a few minutes.
/// </summary>
internal sealed class RollbackPreview(ServerPair servers, FollowState state)
{
    private const string ResultFile = "/tmp/postgresql-rollback-preview";

    // These cover what the inputs omit, such as rows and poolers.
    private static readonly TimeSpan PassLifetime = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan ObstacleLifetime = TimeSpan.FromSeconds(30);

    /// <summary>Why a rollback would be refused or slow, as a sentence; null if it would be quick.</summary>
    /// <param name="unstreamed">The tables, views and large objects that the pause would copy.</param>
    public string? FindObstacle(IEnumerable<Comparison> unstreamed)
    {
        string inputs = HashInputs(unstreamed);
        if (Files.ReadOrEmpty(ResultFile).Split('\n', 3) is [string known, string seconds, string kept])
        {
            TimeSpan age = DateTime.UtcNow - File.GetLastWriteTimeUtc(ResultFile);
            bool isCurrent = known == inputs && age < (kept is "" ? PassLifetime : ObstacleLifetime);
            // A check that takes long, as with many large objects, must not keep the server busy.
            bool isResting = int.TryParse(seconds, out int duration) && age.TotalSeconds < 10 * (duration - 5);
            if (age >= TimeSpan.Zero && (isCurrent || isResting))
                return kept is "" ? null : RawText.Decode(kept);
        }
        long start = Stopwatch.GetTimestamp();
        try
        {
            string? obstacle = MethodDecision.QuickRollbackObstacle(RunCheck());
            string result = $"{inputs}\n{(int)Stopwatch.GetElapsedTime(start).TotalSeconds}\n{obstacle}";
            Files.Replace(ResultFile, RawText.From(result), isDurable: false);
            return obstacle;
        }
        catch (HookException error)
        {
            File.Delete(ResultFile);
            return $"The check of a rollback does not pass: {error.Message}";
        }
    }

    private Decision RunCheck()
    {
        var variables = new Dictionary<string, string>(servers.Hook.Variables)
        {
            ["VM_PHASE"] = Server.BackgroundCheck,
            ["VM_CUTOVER_ID"] = RandomNumberGenerator.GetHexString(16, lowercase: true),
            ["VM_MAX_PAUSE_MS"] = "3600000",
            ["VM_REBUILD"] = "",
        };
        return new Check(new ServerPair(new Options(new Hook(variables, TextWriter.Null))), CopyHistory.None).Preview();
    }

    private string HashInputs(IEnumerable<Comparison> unstreamed)
    {
        string survey = File.ReadAllText(Options.SqlFile("check-inputs"));
        string[] inputs =
        [
            state.Cutover,
            servers.Source.Value<string>(survey),
            servers.Target.Value<string>(survey),
            .. state.Streamed.Select(CountMigrations),
            // A large object's page has 2 kB, and may be compressed.
            .. unstreamed.Select(table =>
                $"{table.Name} {table.Differs} {table.Bytes >> 18} {(table.Table.IsLargeObjects ? table.Digest.Rows >> 7 : 0)}"
            ),
            .. servers
                .Hook.Variables.Where(variable => !variable.Key.StartsWith("VM_", StringComparison.Ordinal))
                .Select(variable => $"{variable}")
                .Order(StringComparer.Ordinal),
            .. servers.Cutover.Members,
        ];
        return Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', inputs))));
    }

    // Any other DDL ends replication.
    private string CountMigrations(Database database)
    {
        using Session session = servers.Source.Open(database.Name);
        return session.Value<string>("SELECT count(*)::text FROM vmproxy_cutover.migrations");
    }
}
