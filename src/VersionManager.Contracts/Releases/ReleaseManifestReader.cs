using System.Text.Json;

namespace VersionManager.Contracts.Releases;

/// <summary>Reads <c>release.json</c> strictly: it refuses everything that it does not know, and names every fault.</summary>
public static class ReleaseManifestReader
{
    /// <summary>The largest <c>release.json</c> that is read, in bytes.</summary>
    public const int MaximalLength = 32 << 20;

    /// <summary>The most files that a release may have. Links and empty folders each have the same limit.</summary>
    public const int MaximalFiles = 100_000;

    // A document can have a fault in every few of its bytes, and each has a text.
    internal const int MaximalFaults = 100;

    private static readonly string[] Fields =
    [
        "$schema",
        "application",
        "version",
        "label",
        "predecessor",
        "start",
        "worker",
        "user",
        "environment",
        "path",
        "workingFolder",
        "root",
        "usr",
        "readOnlyRoot",
        "ports",
        "hostPorts",
        "loopbackClients",
        "state",
        "shared",
        "scratch",
        "isolation",
        "memory",
        "cpus",
        "stopSignal",
        "clustered",
        "strategy",
        "startupTimeoutSeconds",
        "stopTimeoutSeconds",
        "hooks",
        "migration",
        "gateway",
        "files",
        "links",
        "expires",
    ];

    private static readonly string[] HookFields = [.. new ReleaseHooks().ByName().Select(hook => hook.Name)];

    /// <summary>Reads the bytes of a <c>release.json</c> in UTF-8, UTF-16 or UTF-32.</summary>
    /// <exception cref="ReleaseFormatException">It breaks the format; the exception lists every fault.</exception>
    public static ReleaseManifest Read(ReadOnlyMemory<byte> utf8)
    {
        if (utf8.Length > MaximalLength)
            throw new ReleaseFormatException([
                new ReleaseFault(
                    "",
                    $"The document has {utf8.Length} bytes; at most {MaximalLength} are read. Put fewer files into the release."
                ),
            ]);
        utf8 = TextFile.ToUtf8(utf8);
        if (JsonSyntax.FindError(utf8.Span) is { } error)
            throw new ReleaseFormatException([new ReleaseFault(error.Field, error.Message) { Line = error.Line }]);
        using var document = JsonDocument.Parse(utf8);
        List<ReleaseFault> faults = [];
        ReleaseManifest? manifest = Map(document.RootElement, faults);
        if (manifest is not null && faults.Count == 0)
            faults.AddRange(ReleaseChecks.Find(manifest));
        return faults.Count == 0 ? manifest! : throw WithLines([.. faults.Take(MaximalFaults)], utf8);
    }

    /// <summary>Reads a <c>gateway</c> section by itself, without the checks against the rest of a release.</summary>
    /// <exception cref="ReleaseFormatException">It breaks the format; the exception lists every fault.</exception>
    public static GatewayManifest ReadGateway(JsonElement section)
    {
        List<ReleaseFault> faults = [];
        GatewayManifest? gateway = GatewaySection.Read(new ReleaseCursor(new() { ["gateway"] = section }, faults));
        return faults.Count == 0 ? gateway! : throw new ReleaseFormatException(faults);
    }

    private static ReleaseFormatException WithLines(ReleaseFault[] faults, ReadOnlyMemory<byte> json)
    {
        var lines = new JsonFieldLines(json, faults.Select(fault => fault.Field));
        return new ReleaseFormatException([.. faults.Select(fault => fault with { Line = lines.Of(fault.Field) })]);
    }

    private static ReleaseManifest? Map(JsonElement root, List<ReleaseFault> faults)
    {
        if (new ReleaseCursor([], faults).Object("", root, Fields) is not { } fields)
            return null;
        fields.Require("application", "version", "start", "files");
        string? application = fields.String("application");
        if (application is not null)
            fields.Check("application", ReleaseRules.Application(application));
        Version? version = fields.Version("version");
        Version? predecessor = fields.Version("predecessor");
        if (version is not null && predecessor is not null)
            fields.Check("predecessor", ReleaseRules.Predecessor(predecessor, version));
        return new ReleaseManifest
        {
            Application = application ?? "",
            Version = version ?? new Version(0, 0),
            Image = TreeSection.ReadImage(fields),
            Label = fields.String("label"),
            Predecessor = predecessor,
            Start = fields.Strings("start") ?? [],
            Worker = fields.Strings("worker"),
            User = fields.String("user") ?? "root",
            Environment = fields.Section("environment", known: null)?.Map(),
            Path = fields.String("path") ?? "/app",
            WorkingFolder = fields.String("workingFolder"),
            Root = fields.String("root"),
            Usr = fields.String("usr"),
            ReadOnlyRoot = fields.Flag("readOnlyRoot") ?? false,
            Ports = fields.Strings("ports") ?? [],
            HostPorts = fields.Strings("hostPorts") ?? [],
            LoopbackClients = fields.Flag("loopbackClients") ?? false,
            State = fields.Strings("state") ?? [],
            Shared = fields.Strings("shared"),
            Scratch = fields.Strings("scratch"),
            Isolation = Isolation(fields),
            Memory = fields.String("memory"),
            Cpus = fields.Number("cpus"),
            StopSignal = fields.String("stopSignal"),
            Clustered = fields.Flag("clustered") ?? false,
            Strategy = StrategyField.Read(fields),
            StartupTimeoutSeconds = fields.Integer("startupTimeoutSeconds"),
            StopTimeoutSeconds = fields.Integer("stopTimeoutSeconds"),
            Hooks = Hooks(fields),
            Migration = MigrationSection.Read(fields),
            Gateway = GatewaySection.Read(fields),
            Files = TreeSection.ReadFiles(fields),
            Links = TreeSection.ReadLinks(fields),
            EmptyFolders = TreeSection.ReadEmptyFolders(fields),
            Expires = fields.Instant("expires"),
        };
    }

    private static Isolation Isolation(ReleaseCursor fields)
    {
        string? text = fields.String("isolation");
        if (text is not (null or "namespace" or "uml"))
            fields.Check("isolation", $"'{text}' is not an isolation. Write \"namespace\" or \"uml\".");
        return text == "uml" ? Contracts.Isolation.Uml : Contracts.Isolation.Namespace;
    }

    private static ReleaseHooks Hooks(ReleaseCursor fields)
    {
        if (fields.Section("hooks", HookFields) is not { } hooks)
            return new ReleaseHooks();
        return new ReleaseHooks
        {
            Health = hooks.Strings("health"),
            Migrate = hooks.Strings("migrate"),
            Verify = hooks.Strings("verify"),
            Compensate = hooks.Strings("compensate"),
            Stop = hooks.Strings("stop"),
            Check = hooks.Strings("check"),
            Reverse = hooks.Strings("reverse"),
            Pause = hooks.Strings("pause"),
            Resume = hooks.Strings("resume"),
            Cleanup = hooks.Strings("cleanup"),
            Rejoin = hooks.Strings("rejoin"),
            Follow = hooks.Strings("follow"),
            Activate = hooks.Strings("activate"),
            Deactivate = hooks.Strings("deactivate"),
            Repair = hooks.Strings("repair"),
        };
    }
}
