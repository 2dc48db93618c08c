namespace VersionManager.ServerCases.Redis;

/// <summary>Releases of the redis recipe. Their password and state folder need quoting.</summary>
public static class RedisReleases
{
    public const string Password = "a \"b\\c' $(d) &\u00e9";
    public const string StateFolder = "/var/lib/redis data";

    /// <summary>Release 1.0, with these lines in its redis.conf.</summary>
    public static Release ReleaseOf(RedisBuild build, params string[] config) =>
        (Release.Of("redis", "1.0") with { State = [StateFolder] })
            .WithVariable("REDIS_BIN", ProgramsOf(build))
            .WithPassword(Password)
            .WithLines("redis.conf", config);

    public static Release WithPassword(this Release release, string password) => release.WithVariable("REDIS_PASSWORD", password);

    public static Release WithoutPassword(this Release release) => release.WithPassword("");

    /// <summary>Empty if it has none.</summary>
    public static string PasswordOf(Release release) => release.Environment.GetValueOrDefault("REDIS_PASSWORD", "");

    private static string ProgramsOf(RedisBuild build) =>
        build switch
        {
            RedisBuild.Latest => Servers.FromConda("valkey-server=9", fallback: "/usr/bin"),
            RedisBuild.Valkey => Servers.FromConda("valkey-server=9"),
            RedisBuild.Redis74 => Servers.FromConda("redis-server=7.4"),
            RedisBuild.Redis8 => Servers.FromConda("redis-server=8"),
            _ => "/usr/bin",
        };
}
