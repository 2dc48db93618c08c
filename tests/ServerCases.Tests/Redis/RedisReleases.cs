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

    /// <summary>The further servers listen on the ports after 6379.</summary>
    public static Release WithServers(this Release release, int count)
    {
        for (int index = 1; index < count; index++)
            release = release.WithLines($"redis.{index}.conf", "include redis.conf", $"port {6379 + index}") with
            {
                State = [.. release.State, $"{StateFolder} {index}"],
                Ports = [.. release.Ports, $"tcp/{6379 + index}"],
            };
        return release;
    }

    public static Release WithPassword(this Release release, string password) => release.WithVariable("REDIS_PASSWORD", password);

    /// <summary>Other hosts can still connect, unless the configuration says otherwise.</summary>
    public static Release WithoutPassword(this Release release) =>
        release.WithPassword("") with
        {
            Files = release.Files.SetItem("redis.conf", "protected-mode no\n" + release.Files["redis.conf"]),
        };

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
