using System.Diagnostics;
using System.Security.Cryptography;

namespace VersionManager.ServerCases.Etcd;

/// <summary>
/// After a switch, and after a restart that follows it, clients read what they read from a server that was never switched.
/// Twenty consecutive seeds share their switches and the server's settings. Each has its own keys, leases, users and roles.
/// </summary>
public sealed class EtcdDifferentialTests
{
    private const int BatchSize = 20;
    private const string Password = "root \"secret\": $(c) \\\u00e4 ";

    /// <summary>The first seed of each batch that has one of the seeds of VM_SEED and VM_SEED_COUNT.</summary>
    public static TheoryData<int> Batches =>
        [.. SeedRange.Of(BatchSize).Select(seed => seed - ((seed - 1) % BatchSize)).Distinct()];

    [Theory]
    [MemberData(nameof(Batches))]
    public async Task Switch_AfterSeededChanges_ReadsAsTheControlServer(int firstSeed)
    {
        int batch = firstSeed / BatchSize;
        await using Application application = new(),
            control = new();
        application.Settings["ETCD_ROOT_PASSWORD"] = Password;
        // Debian's server comes first, because etcd 3.3 cannot hash passwords cheaply.
        Release first = CreateRelease(new Random(batch));
        Release second = first.WithVariable("ETCD_BIN", Etcdctl.Oldest) with { Version = "2.0" };
        await Task.WhenAll(application.StartAsync(first, second), control.StartAsync(first));
        await using RunningCommand client = StartClient([
            control.Active.Network.Namespace.FilePath,
            application.Active.Network.Namespace.FilePath,
            batch % 5 == 0 ? Password : "",
            .. Enumerable.Range(firstSeed, BatchSize).Select(seed => $"{seed}"),
        ]);
        int commands = 0;

        foreach (string version in (string[])["2.0", "1.0"])
        {
            await SendAsync("write");
            await application.SwitchAsync(version);
            await SendAsync("compare");
            await application.RestartAsync(version);
            await SendAsync("compare");
        }

        (await client.FinishAsync()).Require("differential.py");

        async Task SendAsync(string command)
        {
            string done = $"{++commands}. {command} in {application.ActiveVersion}: passed";
            await client.Input.WriteLineAsync($"{command} {application.Active.Network.Namespace.FilePath} {done}");
            await Wait.UntilSlowAsync(() =>
                Task.FromResult(client.HasExited || client.Text.Contains(done, StringComparison.Ordinal))
            );
            Assert.False(client.HasExited, client.Text);
        }
    }

    private static Release CreateRelease(Random random)
    {
        string Pick(params string[] values) => values[random.Next(values.Length)];

        using var key = RSA.Create(2048);
        return Etcdctl
            .Release("1.0")
            .WithLines("jwt.key", key.ExportRSAPrivateKeyPem())
            .WithLines("jwt.pub", key.ExportSubjectPublicKeyInfoPem())
            .WithVariable("ETCD_BCRYPT_COST", "4")
            .WithVariable("ETCD_MAX_TXN_OPS", Pick("32", "128", "512"))
            .WithVariable("ETCD_MAX_REQUEST_BYTES", Pick("16384", "65536", "1572864"))
            .WithVariable("ETCD_QUOTA_BACKEND_BYTES", Pick("0", "268435456", "4294967296"))
            .WithVariable("ETCD_SNAPSHOT_COUNT", Pick("20", "500", "100000"))
            .WithVariable("ETCD_AUTO_COMPACTION_MODE", Pick("periodic", "revision"))
            .WithVariable("ETCD_AUTO_COMPACTION_RETENTION", Pick("0", "100000"))
            .WithVariable("ETCD_AUTH_TOKEN", $"jwt,pub-key=jwt.pub,priv-key=jwt.key,sign-method={Pick("RS256", "PS512")}");
    }

    private static RunningCommand StartClient(string[] arguments)
    {
        string script = Checkout.OwnPath("Etcd/differential.py");
        return new(new ProcessStartInfo("/bin/sh", ["-c", "exec /usr/bin/python3 \"$@\" 2>&1", "sh", script, .. arguments]));
    }
}
