using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using VersionManager.Contracts;
using VersionManager.Contracts.Releases;
using VersionManager.Fleet.Images;
using VersionManager.Guests.Model;
using VersionManager.Guests.Registry;
using VersionManager.TestNetwork;

namespace VersionManager.ProxyService.Tests.Guests.Parity;

/// <summary>Runs generated images under umoci and runc, and as guests, and compares what their process observes.</summary>
public sealed class ContainerParityTests
{
    // Patterns of the probe's keys. docs/reference/images.md explains each difference.
    private static readonly string[] IntendedDifferences =
    [
        "proc Pid",
        "argument 0",
        "env (USER|LOGNAME|TERM|VM_[A-Z0-9_]+)=.*",
        "group [0-9]+ primary",
        "proc Cap(Inh|Prm|Eff|Bnd|Amb)",
        "proc Seccomp(_filters)?",
        "proc Max open files",
        "file /etc/(hosts|resolv.conf)",
        "[a-z.]+ /(vm-release|run/vm|usr/local)(/.*)?",
        "file /data",
        "file /opt/device",
    ];

    private static readonly string Sources = Path.Combine(AppContext.BaseDirectory, "Guests", "Parity");

    private static readonly Lazy<string> Probe = new(() =>
    {
        string probe = Path.Combine(Sources, "probe");
        Tool.Run("clang", "-static", "-Wall", "-Werror", "-o", probe, probe + ".c");
        return probe;
    });

    /// <summary>Eight seeds cover every form of user. Set VM_PARITY_SEEDS for more.</summary>
    public static TheoryData<int> Seeds =>
        [
            .. Enumerable.Range(
                0,
                int.Parse(Environment.GetEnvironmentVariable("VM_PARITY_SEEDS") ?? "8", CultureInfo.InvariantCulture)
            ),
        ];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Guest_OfAGeneratedImage_ObservesWhatAContainerDoes(int seed)
    {
        await using GuestNode node = await GuestNode.StartAsync(
            options: new GuestOptions { NodeId = "", ObservedStart = TimeSpan.FromSeconds(25) }
        );
        string image = Path.Combine(node.Folder, "image");
        Tool.Run("/usr/bin/python3", Path.Combine(Sources, "generate_image.py"), $"{seed}", Probe.Value, image);

        string[] container = Observations(RunContainer(node, image)),
            guest = Observations(await RunGuestAsync(node, image));

        Assert.Contains("walk\t0", container);
        Assert.Contains(container, line => line.StartsWith("cgroup ", StringComparison.Ordinal));
        string[] differences =
        [
            .. container.Except(guest).Select(line => "runc:  " + line),
            .. guest.Except(container).Select(line => "guest: " + line),
        ];
        Assert.True(differences.Length == 0, string.Join('\n', differences));
    }

    private static string[] Observations(string output) =>
        [.. output.Split('\n').Where(line => !IntendedDifferences.Any(key => Regex.IsMatch(line, $"^{key}\t")))];

    private static string RunContainer(GuestNode node, string image)
    {
        string bundle = Path.Combine(node.Folder, "bundle"),
            file = Path.Combine(bundle, "config.json");
        Tool.Run("umoci", "unpack", "--image", image, bundle);
        JsonNode config = JsonNode.Parse(File.ReadAllText(file))!;
        config["hostname"] = Environment.MachineName;
        config["process"]!["terminal"] = false;
        // Like Docker, and unlike umoci: only root overrides file permissions, and a volume shows the image's files.
        config["process"]!["capabilities"] = JsonNode.Parse(
            """{"bounding":["CAP_DAC_OVERRIDE"],"permitted":["CAP_DAC_OVERRIDE"]}"""
        );
        config["mounts"]!.AsArray().RemoveAll(mount => (string?)mount!["destination"] == "/data");
        config["linux"]!["resources"]!["memory"] = new JsonObject { ["limit"] = 256 << 20 };
        config["linux"]!["resources"]!["cpu"] = new JsonObject { ["quota"] = 150_000, ["period"] = 100_000 };
        File.WriteAllText(file, config.ToJsonString());
        return Tool.Run(
            "runc",
            "--root",
            Path.Combine(node.Folder, "runc"),
            "run",
            "--bundle",
            bundle,
            "parity-" + node.Options.NodeId
        );
    }

    private static async Task<string> RunGuestAsync(GuestNode node, string image)
    {
        var given = new ReleaseManifest
        {
            Application = "app",
            Version = new Version(1, 0),
            Start = [],
            Path = ImageRelease.TreePath,
            Memory = "256M",
            Cpus = 1.5,
        };
        GuestSpec spec = node.Release(given, Isolation.Namespace);
        using var opened = new ImageArchive(image);
        var release = ImageRelease.Write(opened, spec.ReleaseTree, given, user: null, _ => { }, Cancellation);
        Assert.Empty(release.Warnings);
        GuestException exit = await Assert.ThrowsAsync<GuestException>(() =>
            node.RunAsync(spec with { Manifest = release.Manifest }, Cancellation)
        );
        Assert.True(exit.Message.Contains("with status 0", StringComparison.Ordinal), exit.Message);
        return await File.ReadAllTextAsync(node.Guests.LogPath(given.Application, given.Version), Cancellation);
    }
}
