using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Mysql.Copying;

/// <summary>What decides between a physical and a logical copy.</summary>
internal sealed record CloneFacts(
    bool IsDowngrade,
    bool HasPlugin,
    bool HasSameLayout,
    bool IsClonable,
    bool HasProgram,
    string Program = "mysqld",
    string Fragile = ""
)
{
    public static readonly Rule PhysicalCopyImpossible = Rule.Refusal(
        "A physical copy is not possible, because {reason}.",
        "Set MYSQL_COPY_METHOD to auto."
    );

    /// <summary>Why the copy must be logical, or null. It asks for the facts only if they matter.</summary>
    public static string? FindObstacle(string? method, bool isForward, Func<CloneFacts> facts)
    {
        if (!isForward)
            return "it goes to an older release";
        if (method == "logical")
            return "MYSQL_COPY_METHOD asks for that";
        string? obstacle = facts() switch
        {
            { IsDowngrade: true } => "the target's server is older",
            { HasPlugin: false } => "the source has no clone plugin",
            { HasSameLayout: false } => "InnoDB's page size or system tablespace differs",
            { IsClonable: false } => "of encryption, system tables outside InnoDB, or max_allowed_packet",
            { Fragile: [_, ..] table } =>
                $"mariadb-backup's flush can crash the server if a table has triggers and NEXTVAL as a default, as {table} has",
            { HasProgram: false, Program: var program } => $"the target's guest lacks the source's {program}",
            _ => null,
        };
        return obstacle is not null && method == "physical"
            ? throw new HookException($"{PhysicalCopyImpossible.Of(obstacle)}")
            : obstacle;
    }
}
