using System.Formats.Tar;
using System.Text.Json.Nodes;
using VersionManager.Contracts.Releases;
using VersionManager.Fleet.Images;
using VersionManager.Fleet.Releases;
using static VersionManager.Fleet.Tests.Images.TestImage;

namespace VersionManager.Fleet.Tests.Images;

public sealed class ImageReleaseTests : IDisposable
{
    private static readonly TarEntry[] Users =
    [
        FileOf("etc/group", ""),
        FileOf("etc/passwd", "root:x:0:0::/root:/bin/sh\nweb:x:33:33::/srv:/bin/sh"),
    ];

    private readonly string _folder = Directory.CreateTempSubdirectory("vm-image-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Write_OfLayers_HasWhatTheyMakeTogether()
    {
        string image = Write(
            In("image"),
            new JsonObject { ["Cmd"] = new JsonArray("/bin/run") },
            Gzip,
            [
                Folder("usr/bin/"),
                Link(TarEntryType.SymbolicLink, "bin", "usr/bin"),
                FileOf("usr/bin/run", "old"),
                Link(TarEntryType.HardLink, "usr/bin/kept", "usr/bin/run"),
                FileOf("srv/hidden", "x"),
                FileOf("srv/all/one", "x"),
                FileOf("srv/all/two", "x"),
                FileOf("srv/gone/deep/file", "x"),
                new PaxTarEntry(TarEntryType.CharacterDevice, "dev/null"),
            ],
            [
                // Through the link.
                FileOf("./bin/run", "new"),
                FileOf("srv/all/three", "y"),
                FileOf("srv/all/.wh..wh..opq", ""),
                FileOf("srv/.wh.hidden", ""),
                FileOf("srv/.wh.gone", ""),
            ]
        );

        Make(image);
        Assert.Equal(["bin -> usr/bin", "srv/all/three = y", "usr/bin/kept = old", "usr/bin/run = new"], Unpack());
    }

    [Fact]
    public void Write_OfOneImageInEachForm_GivesTheSameBytes()
    {
        JsonObject settings = new() { ["Entrypoint"] = new JsonArray("/run") };
        TarEntry[][] layers =
        [
            [FileOf("run", "a"), Link(TarEntryType.HardLink, "same", "run")],
            Users,
        ];
        string folder = Write(In("oci"), settings, data => data, layers);
        TarFile.CreateFromDirectory(folder, folder + ".tar", includeBaseDirectory: false);
        byte[][] roots =
        [
            .. new[]
            {
                folder,
                folder + ".tar",
                Write(In("gzip"), settings, Gzip, layers),
                Write(In("zstd"), settings, Zstandard, layers),
                WriteForDocker(In("docker"), settings, layers),
            }.Select(image =>
            {
                Make(image);
                return File.ReadAllBytes(In("release/root.tar"));
            }),
        ];
        Assert.All(roots, root => Assert.Equal(roots[0], root));
    }

    [Fact]
    public void Write_SaysWhatTheImageSaysAndTheOperatorDoesNot()
    {
        JsonObject settings = new()
        {
            ["Entrypoint"] = new JsonArray("start.sh"),
            ["Cmd"] = new JsonArray("serve"),
            ["User"] = "33",
            ["WorkingDir"] = "/srv/",
            ["Env"] = new JsonArray("PATH=/opt:/usr/bin", "MODE=first", "MODE=last", "a.b=c"),
            ["ExposedPorts"] = new JsonObject { ["80/tcp"] = new JsonObject(), ["7000-7001/udp"] = new JsonObject() },
            ["Volumes"] = new JsonObject { ["/data/"] = new JsonObject(), ["/run"] = new JsonObject() },
            ["StopSignal"] = "SIGQUIT",
            ["Healthcheck"] = new JsonObject { ["Test"] = new JsonArray("CMD-SHELL", "start.sh health") },
        };
        string image = Write(In("image"), settings, Gzip, [FileOf("opt/start.sh", "")], Users);

        ImageRelease release = Make(image);
        ReleaseManifest manifest = release.Manifest;
        Assert.Equal(["/opt/start.sh", "serve"], manifest.Start);
        Assert.Equal(("web", "/srv", "root.tar"), (manifest.User, manifest.WorkingFolder, manifest.Root));
        Assert.Equal("last", manifest.Environment["MODE"]);
        Assert.Equal(("c", "SIGQUIT"), (manifest.Environment["a.b"], manifest.StopSignal));
        Assert.Contains("/run", Assert.Single(release.Warnings), StringComparison.Ordinal);
        Assert.Equal(["tcp/80", "udp/7000", "udp/7001"], manifest.Ports);
        Assert.Equal(["/data"], manifest.State);
        Assert.Equal(["/bin/sh", "-c", "start.sh health"], manifest.Hooks.Health!);

        manifest = Make(image, Given with { Start = ["own"], Ports = ["tcp/81"] }, "1001:0").Manifest;
        Assert.Equal(["own"], manifest.Start);
        Assert.Equal(["tcp/81"], manifest.Ports);
        Assert.Equal("1001:0", manifest.User);

        GatewayManifest gateway = GatewayFields.Read(
            new Dictionary<string, object?> { ["listen"] = "tcp/80", ["upstream"] = 80 }
        );
        Assert.Equal(["udp/7000", "udp/7001"], Make(image, Given with { Gateway = gateway }).Manifest.Ports);
        ReleaseManifest single = Given with { Gateway = gateway with { Listen = "tcp/8080" }, Strategy = ReleaseStrategy.Single };
        Assert.DoesNotContain("tcp/80", Make(image, single).Manifest.Ports);
    }

    [Theory]
    [InlineData(TarEntryType.RegularFile, RootLimits.MaxBytes + 1, "limit of 32 GiB")]
    [InlineData(TarEntryType.ExtendedAttributes, 2 << 20, "limit of 1 MiB")]
    [InlineData(TarEntryType.SparseFile, 0, "sparse tar entry")]
    public void Write_OfAnOversizedOrSparseEntry_IsRefusedBeforeItsContentIsRead(TarEntryType type, long size, string said)
    {
        using var header = new MemoryStream();
        new RootWriter(header).Write(new LayerEntry(type, "large") { Size = size });
        string image = Write(In("image"), [], _ => Gzip(header.ToArray()), Users);
        Assert.Contains(said, Assert.Throws<ReleaseException>(() => Make(image)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(
        "arm64",
        "is for linux on arm64, not for linux on amd64. Save the image for that platform, or give -Architecture arm64"
    )]
    [InlineData("two images", "has 2 images")]
    [InlineData("bad zstd", "cannot be read")]
    [InlineData("cut off zstd", "cannot be read")]
    [InlineData("cut off", "cannot be read")]
    [InlineData("other bytes", "has a damaged file")]
    [InlineData("no names", "lacks its file")]
    [InlineData("too deep", "more than 1000 folders")]
    [InlineData("no command", "-Start")]
    [InlineData("no such user", "has no user 'nobody'")]
    [InlineData("a text", "is no tar archive")]
    [InlineData("nothing", "does not exist")]
    public void Write_OfWhatIsNoUsableImage_SaysWhyAndLeavesNothing(string what, string said)
    {
        string image = In("image");
        JsonObject settings = new() { ["Cmd"] = what == "no command" ? null : new JsonArray("/run") };
        if (what == "a text")
            File.WriteAllText(image, new string('x', 2000));
        else if (what is "arm64" or "no names")
            // Its files are not named by their digests.
            WriteForDocker(image, settings, [FileOf("run", "x")]);
        else if (what != "nothing")
            Write(
                image,
                settings,
                data =>
                    what switch
                    {
                        "bad zstd" => [0x28, 0xB5, 0x2F, 0xFD, .. data],
                        "cut off zstd" => Zstandard(data)[..^30],
                        "cut off" => Gzip(data)[..^30],
                        _ => data,
                    },
                [FileOf((what == "too deep" ? string.Concat(Enumerable.Repeat("a/", 1001)) : "") + "run", new string('x', 5000))]
            );
        if (what is "arm64" or "other bytes")
            foreach (string file in Directory.GetFiles(image, "*", SearchOption.AllDirectories))
                File.WriteAllText(file, File.ReadAllText(file).Replace("amd64", "arm64", StringComparison.Ordinal));
        if (what == "no names")
            File.WriteAllText(Path.Combine(image, "manifest.json"), "[{}]");
        if (what == "two images")
            File.WriteAllText(Path.Combine(image, "index.json"), """{"manifests":[{"digest":"a:1"},{"digest":"a:2"}]}""");

        ReleaseException error = Assert.Throws<ReleaseException>(() =>
            Make(image, user: what == "no such user" ? "nobody" : null)
        );
        Assert.Equal(ReleaseErrorKind.InvalidImage, error.Kind);
        Assert.Contains(said, error.Message, StringComparison.Ordinal);
        Assert.False(Directory.Exists(In("release")));
    }

    [Theory]
    [InlineData("amd64")]
    [InlineData("arm64")]
    public void Write_OfAMultiPlatformImage_TakesTheWantedArchitecture(string wanted)
    {
        string image = In("image"),
            index = Path.Combine(image, "index.json");
        JsonArray manifests = [];
        foreach (string architecture in new[] { "amd64", "arm64" })
            manifests.Add(WritePlatform(image, architecture, [FileOf("run", architecture)]));
        File.WriteAllText(index, new JsonObject { ["manifests"] = manifests }.ToJsonString());
        ImageRelease Import() => Make(image, architecture: NodeArchitecture.Find(wanted));

        Import();

        Assert.EndsWith(wanted, Assert.Single(Unpack()), StringComparison.Ordinal);
        manifests.RemoveAt(wanted == "amd64" ? 0 : 1);
        File.WriteAllText(index, manifests.Root.ToJsonString());
        Assert.Contains($"not for linux on {wanted}", Assert.Throws<ReleaseException>(Import).Message, StringComparison.Ordinal);
    }

    private static ReleaseManifest Given { get; } =
        new()
        {
            Application = "web",
            Version = new Version(1, 0),
            Start = [],
        };

    private string In(string name) => Path.Combine(_folder, name);

    private ImageRelease Make(
        string image,
        ReleaseManifest? given = null,
        string? user = null,
        NodeArchitecture? architecture = null
    )
    {
        using var archive = new ImageArchive(image);
        return ImageRelease.Write(
            archive,
            In("release"),
            given ?? Given,
            user,
            _ => { },
            TestContext.Current.CancellationToken,
            architecture
        );
    }

    /// <summary>The files and links of the root.</summary>
    private string[] Unpack()
    {
        List<string> entries = [];
        using TarReader reader = new(File.OpenRead(In("release/root.tar")));
        while (reader.GetNextEntry() is { } entry)
        {
            if (entry.EntryType == TarEntryType.Directory)
                continue;
            using StreamReader? text = entry.DataStream is { } data ? new(data) : null;
            entries.Add(entry.LinkName.Length > 0 ? $"{entry.Name} -> {entry.LinkName}" : $"{entry.Name} = {text?.ReadToEnd()}");
        }
        return [.. entries.Order(StringComparer.Ordinal)];
    }
}
