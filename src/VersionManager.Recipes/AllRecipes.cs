using VersionManager.Recipes.Commands;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes;

/// <summary>The only list of recipes in the source. The module lists its own recipes folder.</summary>
internal static class AllRecipes
{
    public static IReadOnlyList<Recipe> List { get; } =
    [new Etcd.EtcdRecipe(), new Mysql.MysqlRecipe(), new Postgresql.PostgresqlRecipe(), new Redis.RedisRecipe()];

    public static Recipe Named(string name) =>
        List.FirstOrDefault(recipe => recipe.Name == name) ?? throw new HookException($"There is no recipe '{name}'.");
}
