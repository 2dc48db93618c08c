namespace VersionManager.ServerCases.Etcd;

/// <summary>Releases of the etcd recipe, and their client.</summary>
public static class Etcdctl
{
    public const string Debian = "/usr/bin";

    /// <summary>etcd 3.3, or Debian's without micromamba.</summary>
    public static string Oldest => Servers.FromConda("etcd=3.3", Debian);

    /// <summary>A release for the first node alone, unless it gets the members.</summary>
    public static Release Release(string version, string programs = Debian, string members = "10.99.0.1") =>
        Harness.Release.Of("etcd", version).WithVariable("ETCD_BIN", programs).WithVariable("ETCD_MEMBERS", members);

    /// <summary>The release, with a client port that other hosts can reach.</summary>
    public static Release Opened(this Release release) => release.WithVariable("ETCD_LISTEN_CLIENT_URLS", "http://0.0.0.0:2379");

    /// <summary>Runs Debian's etcdctl in a guest, and returns its lines without the client's log.</summary>
    public static async Task<string[]> EtcdctlAsync(this Guest guest, params string[] arguments) =>
        [.. (await guest.TryEtcdctlAsync(arguments)).Require("etcdctl").Lines.Where(line => !IsLog(line))];

    public static Task<Output> TryEtcdctlAsync(this Guest guest, params string[] arguments) =>
        guest.TryRunAsync([$"{Debian}/etcdctl", "--dial-timeout=60s", "--command-timeout=60s", .. arguments]);

    public static Task PutAsync(this Guest guest, string key, string value) => guest.EtcdctlAsync("put", key, value);

    /// <summary>A key's value; empty if there is no such key.</summary>
    public static async Task<string> GetAsync(this Guest guest, string key, params string[] flags) =>
        string.Concat(await guest.EtcdctlAsync(["get", key, "--print-value-only", .. flags]));

    /// <summary>Writes the key "leased" with a new lease, which is renewed until the result is disposed.</summary>
    public static async Task<RunningCommand> PutLeasedAsync(this Guest guest, int seconds)
    {
        string lease = (await guest.EtcdctlAsync("lease", "grant", $"{seconds}"))[0].Split(' ')[1];
        RunningCommand owner = guest.Start([$"{Debian}/etcdctl", "--dial-timeout=60s", "lease", "keep-alive", lease]);
        await guest.EtcdctlAsync("put", "leased", "alive", $"--lease={lease}");
        return owner;
    }

    public static Task WaitForExpiryAsync(this Guest guest) =>
        Wait.UntilSlowAsync(async () => await guest.GetAsync("leased") == "");

    /// <summary>Tries changes at both of a guest's ports, and returns those that succeeded.</summary>
    /// <param name="guest">The guest in which the client runs.</param>
    /// <param name="includesRoles">An alarm blocks only changes to keys.</param>
    public static Task<string[]> FindAcceptedWritesAsync(this Guest guest, bool includesRoles = true) =>
        guest.RunAsync([
            "bash",
            "/run/tests/ServerCases.Tests/Etcd/try-writes.sh",
            "put lost write",
            "del absent",
            .. includesRoles ? ["role add lost"] : Array.Empty<string>(),
        ]);

    private static bool IsLog(string line) => line.StartsWith("{\"level\":", StringComparison.Ordinal);
}
