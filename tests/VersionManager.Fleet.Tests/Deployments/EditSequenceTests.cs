using VersionManager.Contracts.Control;
using VersionManager.Contracts.Rollouts;
using VersionManager.Fleet.Deployments;

namespace VersionManager.Fleet.Tests.Deployments;

/// <summary>tests/Pester/DataSafety/Deployment.Tests.ps1 makes such edits against real nodes under load.</summary>
public sealed class EditSequenceTests
{
    private static readonly SetGatewayRequest[] Gateways =
    [
        new(),
        new(TrustedProxies: ["10.0.0.5"]),
        new("/a.pem"),
        new("/b.pem", "/b.key", 8443, ["10.0.0.6"]),
        new() { Journal = true },
    ];

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 80)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Run_AfterRandomEditsAndInterruptions_MakesTheNodesMatchTheFile(int seed)
    {
        var random = new Random(seed);
        var model = new ModelDeployment();
        model.File = model.File with { Options = new() { Keep = seed % 2 == 0 ? 1 : null } };
        model["n1"].Set("BY_HAND", new("stays"));
        await model.RunAsync();
        IReadOnlyList<string> deployed = model.File.Hosts;
        for (int round = 20; round >= 0; round--)
        {
            for (int edits = random.Next(4); edits > 0; edits--)
                model.File = Edit(model, random, deployed);
            int changesLeft = round > 0 && random.Next(3) == 0 ? random.Next(20) : int.MaxValue;
            model.BeforeChange = () => new CancellationToken(changesLeft-- <= 0).ThrowIfCancellationRequested();
            model.Failing = round > 0 && random.Next(5) == 0 ? $"n{random.Next(1, 6)}" : null;
            if (!await TryRunAsync(model))
            {
                // Only the hosts that every run since the last success has had know all the others.
                deployed = [.. deployed.Intersect(model.File.Hosts)];
                Assert.NotEqual(0, round);
                Assert.All(deployed, name => Assert.NotNull(model[name].Active));
                continue;
            }
            deployed = model.File.Hosts;
            Assert.Empty(model.Plan().Steps);
            Assert.All(model.Hosts, host => AssertMatches(model.File, host));
            Assert.Equal("stays", model["n1"].Settings["BY_HAND"].Value);
        }
    }

    private static async Task<bool> TryRunAsync(ModelDeployment model)
    {
        try
        {
            return await model.RunAsync() is null or { State: RolloutState.Completed };
        }
        catch (Exception error) when (error is OperationCanceledException or NodeException { Kind: NodeErrorKind.HandoverFailed })
        {
            return false;
        }
    }

    private static DesiredState Edit(ModelDeployment model, Random random, IReadOnlyList<string> deployed)
    {
        DesiredState file = model.File;
        (string host, string name) = ($"n{random.Next(1, 6)}", $"NAME{random.Next(3)}");
        // The preflight checks refuse another version, or other members, while a rollout is open.
        bool isOpen = model.Latest is { IsOpen: true };
        return random.Next(7) switch
        {
            0 when !isOpen || model[host].Active is null => file with { Hosts = [.. file.Hosts.Union([host])] },
            1 when !isOpen && file.Hosts.Intersect(deployed).Any(other => other != host) => file with
            {
                Hosts = [.. file.Hosts.Except([host])],
            },
            2 or 3 => file with
            {
                Settings = new(file.Settings) { [name] = new($"value {random.Next(3)}", random.Next(2) == 0) },
                ReplacedSecrets = [.. file.ReplacedSecrets.Union([name])],
            },
            4 => file with { Settings = file.Settings.Where(entry => entry.Key != name).ToDictionary() },
            5 => file with { Gateway = Gateways[random.Next(Gateways.Length)] },
            6 when !isOpen => file with { Release = file.Release with { Version = new(file.Release.Version.Major + 1, 0) } },
            _ => file,
        };
    }

    private static void AssertMatches(DesiredState file, ModelHost host)
    {
        if (!file.Hosts.Contains(host.Name))
        {
            Assert.Empty(host.Running);
            return;
        }
        Assert.Equal(file.Release.Version, host.Active);
        Assert.True(file.Options.Keep is null || host.Running.Count == 1);
        Assert.Equal(
            file.Settings.Select(s => (s.Key, s.Value!)).OrderBy(s => s.Key),
            host.Settings.Remove("BY_HAND").Select(s => (s.Key, s.Value)).OrderBy(s => s.Key)
        );
        Assert.Empty(host.Pending(file.Release.Version));
        (SetGatewayRequest wanted, SetGatewayRequest actual) = (file.Gateway, host.Gateway);
        Assert.Equal(
            (wanted.CertificatePath, wanted.KeyPath ?? wanted.CertificatePath, wanted.HttpsPort ?? 443, wanted.Journal == true),
            (actual.CertificatePath, actual.KeyPath, actual.HttpsPort ?? 443, actual.Journal == true)
        );
        Assert.Equal(wanted.TrustedProxies ?? [], actual.TrustedProxies);
    }
}
