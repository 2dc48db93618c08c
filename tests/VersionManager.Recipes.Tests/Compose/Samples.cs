using VersionManager.Compose.Plans;

namespace VersionManager.Recipes.Tests.Compose;

internal static class Samples
{
    public static Release Release(int major, string place = "", string libraries = "glibc 2.36", uint user = 999) =>
        new($"postgres:{major}", $"sha256:{major}", new(major, libraries, "/bin", user, user), "/var/lib/postgresql", place, []);

    public static Journal Journal(Release source, Release target) =>
        new("0123456789abcdef", "shop_data", source, target, IsForward: true) { Profile = new(5432, false, [], "") };

    /// <summary>A project as Compose prints it, with more members of the service db.</summary>
    public static Service Service(string target = "/var/lib/postgresql/data", string more = "", string otherMounts = "") =>
        VersionManager.Compose.Plans.Service.Choose(
            $$"""
            { "name": "shop", "volumes": { "data": { "name": "shop_data" } }, "services": { "web": { "image": "nginx" },
              "db": { {{more}} "volumes": [ {{otherMounts}} { "type": "volume", "source": "data", "target": "{{target}}" } ] } } }
            """,
            "db"
        );
}
