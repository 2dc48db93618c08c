using System.Text.Json.Nodes;

namespace VersionManager.ServerCases.Handovers;

/// <summary>Root imports a Redis whose account chooses its files and programs. An empty guest is the host.</summary>
[Trait(Servers.Trait, Servers.Debian)]
public sealed class RootTrustTests : IAsyncLifetime
{
    private const string Own = "/var/lib/own";
    private const string AsRedis = "setpriv --reuid redis --regid redis --init-groups";
    private const string WaitForSnapshot = "until redis-cli INFO | grep rdb_bgsave_in_progress:0; do :; done";

    private readonly Application _application = new();
    private Guest _host = null!;

    public async ValueTask InitializeAsync()
    {
        _host = _application.Add(
            Release.Of("redis", "1.0") with
            {
                User = "root",
                ReadOnlyRoot = false,
                State = ["/var/lib/vmproxy"],
            }
        )[0];
        await _host.StartEmptyAsync();
        await RunAsync($"install -d -o redis -g redis {Own} {Own}/data; mkdir /var/lib/roots; touch /var/lib/roots/file");
    }

    public ValueTask DisposeAsync() => _application.DisposeAsync();

    [Theory]
    [InlineData("600", "Permission denied")]
    [InlineData("644", "[UntrustedLink]")]
    public async Task Import_WithAnAclFileThatLinksToRootsFile_LeavesIt(string mode, string refusal)
    {
        await RunAsync($"chmod {mode} /var/lib/roots/file; {AsRedis} touch {Own}/users.acl");
        await StartAsync($"{Own}/redis.conf", $"aclfile {Own}/users.acl");
        await RunAsync($"{AsRedis} ln -sf /var/lib/roots/file {Own}/users.acl; redis-cli ACL SETUSER planted on");

        Assert.Contains(refusal, (await PhaseAsync("discover")).Text);
        Assert.Empty(await RunAsync("cat /var/lib/roots/file"));
    }

    [Fact]
    public async Task Import_OfAProcessWhoseNameHasTheServersId_DoesNotFindTheServer()
    {
        await StartAsync($"{Own}/redis.conf");
        await RunAsync(
            """
            poser="/var/lib/roots/\",pid=$(redis-cli INFO | sed -n 's/^process_id:\([0-9]*\).*/\1/p'),"
            cp /usr/bin/redis-server "$poser"
            cd /; setpriv --reuid nobody "$poser" --port 6380 --daemonize yes --pidfile ''
            until redis-cli -p 6380 PING; do :; done
            """
        );

        Assert.StartsWith("No redis-server", (await PhaseAsync("discover", port: 6380)).Text);
    }

    [Fact]
    public async Task Import_OfAServerThatNamesRootsFile_IsRefused()
    {
        await RunAsync("chgrp redis /var/lib/roots/file");
        await RunAsync(
            $"cd {Own}/data; {AsRedis} redis-server /var/lib/roots/file --daemonize yes; until redis-cli PING; do :; done"
        );

        Assert.Contains("[ForeignFile]", (await PhaseAsync("discover")).Text);
    }

    [Fact]
    public async Task Import_WithRootsConfigurationOfThisServer_PrintsAppliesAndUndoesItsSteps()
    {
        const string Config = "/var/lib/roots/redis.conf";
        const string Describe = $"stat -c '%U %a' {Config}; cat {Config}; ls {Own}/data";
        await StartAsync(Config);
        string[] before = await RunAsync(Describe);

        JsonNode plan = JsonNode.Parse((await PhaseAsync("discover")).Require("discover").Text)!;
        (await PhaseAsync("prepare", plan)).Require("prepare");
        string[] prepared = await RunAsync(Describe);
        (await PhaseAsync("revert", plan)).Require("revert");

        Assert.Contains(
            $"{Config} gets a line that keeps the host's server from starting.",
            plan["changes"]!.AsArray().GetValues<string>()
        );
        Assert.Equal("root 644", prepared[0]);
        Assert.Contains(prepared, line => line.StartsWith("taken-over", StringComparison.Ordinal));
        Assert.Equal(before, await RunAsync(Describe));
    }

    [Fact]
    public async Task Import_WithProgramsOfTheAccount_RunsThemWithoutRootsRights()
    {
        await RunAsync(
            $"""
            cd {Own}; cp /usr/bin/redis-server .
            install /dev/stdin redis-cli <<'END'
            #!/bin/sh
            grep -E '^(Uid|Groups|CapPrm)' /proc/$$/status >{Own}/rights
            head -c 1 /proc/$PPID/environ >>{Own}/rights
            exec /usr/bin/redis-cli "$@"
            END
            """
        );
        await StartAsync($"{Own}/redis.conf", program: $"{Own}/redis-server");

        (await PhaseAsync("discover")).Require("discover");

        string[] expected = await RunAsync($"{AsRedis} grep -E '^(Uid|Groups|CapPrm)' /proc/self/status");
        Assert.Equal(expected, await RunAsync($"cat {Own}/rights"));
    }

    [Fact]
    public async Task Import_OfAServerThatWouldNotSave_IsRefusedUntilItsRemedy()
    {
        await StartAsync($"{Own}/redis.conf", "shutdown-on-sigterm nosave");

        await FollowRemedyAsync("CONFIG SET shutdown-on-sigterm default", "StopDoesNotSave");
    }

    [Fact]
    public async Task Import_AfterAFailedSnapshot_IsRefusedUntilItsRemedy()
    {
        await StartAsync($"{Own}/redis.conf");
        await RunAsync($"chmod -w {Own}/data; redis-cli BGSAVE; {WaitForSnapshot}; chmod u+w {Own}/data");

        await FollowRemedyAsync("BGSAVE", "SnapshotFailed");
    }

    private async Task FollowRemedyAsync(string command, string id)
    {
        Assert.Contains($"{command}. [{id}]", (await PhaseAsync("discover")).Text);
        await RunAsync($"redis-cli {command}; {WaitForSnapshot}");
        (await PhaseAsync("discover")).Require("discover");
    }

    private Task<string[]> RunAsync(string script) => _host.RunAsync(["bash", "-ec", script]);

    private Task<string[]> StartAsync(string config, string line = "", string program = "redis-server") =>
        RunAsync(
            $"""
            printf '%s\n' 'dir {Own}/data' 'daemonize yes' 'pidfile ""' '{line}' >{config}
            {AsRedis} {program} {config}; until redis-cli PING; do :; done
            """
        );

    private Task<Output> PhaseAsync(string phase, JsonNode? plan = null, int port = 6379)
    {
        Dictionary<string, string> variables =
            plan?["variables"]!.AsObject().ToDictionary(pair => pair.Key, pair => $"{pair.Value}") ?? [];
        variables["VM_PORT"] = $"{port}";
        return _host.TryRunAsync(["bash", "-c", $"recipe/bin/$HOSTTYPE/vmrecipe redis host {phase}"], variables: variables);
    }
}
