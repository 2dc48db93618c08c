using VersionManager.TestNetwork;
using static VersionManager.ServerCases.Redis.RedisBuild;
using static VersionManager.ServerCases.Redis.RedisReleases;

namespace VersionManager.ServerCases.Redis;

public sealed class RedisTlsTests
{
    private const string Pem = "/run/release/tls.pem";

    [Fact]
    public async Task Switches_OnlyTlsWithClientCertificates_KeepTheData()
    {
        string pem = Tool.Run(
            "openssl",
            "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=cache -keyout -".Split(' ')
        );
        string[] config = ["port 0", "tls-port 6379", $"tls-cert-file {Pem}", $"tls-key-file {Pem}", $"tls-ca-cert-file {Pem}"];
        await using RedisPair pair = await RedisPair.StartAsync(
            ReleaseOf(Debian, config).WithLines("tls.pem", pem),
            ReleaseOf(Latest, config).WithLines("tls.pem", pem)
        );

        foreach (string version in (string[])["2.0", "1.0", "2.0"])
        {
            await SendAsync(pair.Application.Active, $"RPUSH written {version}");
            await pair.Application.SwitchAsync(version);
        }

        string[] found = await SendAsync(pair.Target, "LRANGE written 0 -1", "CONFIG GET port", "CONFIG GET tls-auth-clients");
        Assert.Equal(["2.0", "1.0", "2.0", "port", "0", "tls-auth-clients", "yes"], found);
    }

    private static async Task<string[]> SendAsync(Guest guest, params string[] commands) =>
        (await guest.RunCliAsync(["--tls", "--cacert", Pem, "--cert", Pem, "--key", Pem], commands)).Lines;
}
