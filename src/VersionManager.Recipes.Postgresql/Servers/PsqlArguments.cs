using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Postgresql.Servers;

/// <summary>Builds psql's command line.</summary>
internal static class PsqlArguments
{
    /// <summary>Sets a variable. It is visible to the host's users, so never secret.</summary>
    public static Tool Set(this Tool psql, string name, object value) => psql.With($"--set={name}={value}");

    /// <summary>Adds files of the recipe's sql folder, named without their extension.</summary>
    public static Tool Scripts(this Tool psql, params string[] names) =>
        psql.With(names.Select(name => $"--file={Options.SqlFile(name)}"));
}
