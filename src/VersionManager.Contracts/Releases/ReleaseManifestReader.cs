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
        "user",
        "environment",
        "path",
        "workingFolder",
        "root",
        "ports",
        "hostPorts",
        "state",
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
        var cursor = new ReleaseCursor();
        ReleaseManifest? manifest = Map(cursor, document.RootElement);
        if (manifest is not null && cursor.Faults.Count == 0)
            cursor.Faults.AddRange(ReleaseChecks.Find(manifest));
        return cursor.Faults.Count == 0 ? manifest! : throw WithLines([.. cursor.Faults.Take(MaximalFaults)], utf8);
    }

    /// <summary>Reads a <c>gateway</c> section by itself, without the checks against the rest of a release.</summary>
    /// <exception cref="ReleaseFormatException">It breaks the format; the exception lists every fault.</exception>
    public static GatewayManifest ReadGateway(JsonElement section)
    {
        var cursor = new ReleaseCursor();
        GatewayManifest? gateway = GatewaySection.Read(cursor, new Dictionary<string, JsonElement> { ["gateway"] = section });
        return cursor.Faults.Count == 0 ? gateway! : throw new ReleaseFormatException(cursor.Faults);
    }

    private static ReleaseFormatException WithLines(ReleaseFault[] faults, ReadOnlyMemory<byte> json)
    {
        var lines = new JsonFieldLines(json, faults.Select(fault => fault.Field));
        return new ReleaseFormatException([.. faults.Select(fault => fault with { Line = lines.Of(fault.Field) })]);
    }

    private static ReleaseManifest? Map(ReleaseCursor cursor, JsonElement root)
    {
        if (cursor.Object("", root, Fields) is not { } fields)
            return null;
        cursor.Require(fields, "application", "version", "start", "files");
        string? application = cursor.String(fields, "application");
        if (application is not null)
            cursor.Check("application", ReleaseRules.Application(application));
        Version? version = cursor.Version(fields, "version");
        Version? predecessor = cursor.Version(fields, "predecessor");
        if (version is not null && predecessor is not null)
            cursor.Check("predecessor", ReleaseRules.Predecessor(predecessor, version));
        var manifest = new ReleaseManifest
        {
            Application = application ?? "",
            Version = version ?? new Version(0, 0),
            Label = cursor.String(fields, "label"),
            Predecessor = predecessor,
            Start = cursor.Strings(fields, "start") ?? [],
            User = cursor.String(fields, "user") ?? "root",
            Environment = cursor.Map(fields, "environment") ?? new Dictionary<string, string>(),
            Path = cursor.String(fields, "path") ?? "/app",
            WorkingFolder = cursor.String(fields, "workingFolder"),
            Root = cursor.String(fields, "root"),
            Ports = cursor.Strings(fields, "ports") ?? [],
            HostPorts = cursor.Strings(fields, "hostPorts") ?? [],
            State = cursor.Strings(fields, "state") ?? [],
            Isolation = Isolation(cursor, fields),
            Memory = cursor.String(fields, "memory"),
            Cpus = ProcessFields.ReadCpus(cursor, fields),
            StopSignal = cursor.String(fields, "stopSignal"),
            Clustered = cursor.Flag(fields, "clustered", "clustered") ?? false,
            Strategy = StrategyField.Read(cursor, fields),
            StartupTimeoutSeconds = cursor.Integer(fields, "startupTimeoutSeconds", "startupTimeoutSeconds"),
            StopTimeoutSeconds = cursor.Integer(fields, "stopTimeoutSeconds", "stopTimeoutSeconds"),
            Hooks = Hooks(cursor, fields),
            Migration = MigrationSection.Read(cursor, fields),
            Gateway = GatewaySection.Read(cursor, fields),
            Files = TreeSection.ReadFiles(cursor, fields),
            Links = TreeSection.ReadLinks(cursor, fields),
            EmptyFolders = TreeSection.ReadEmptyFolders(cursor, fields),
            Expires = cursor.Instant(fields, "expires"),
        };
        return manifest;
    }

    private static Isolation Isolation(ReleaseCursor cursor, Dictionary<string, JsonElement> fields)
    {
        string? text = cursor.String(fields, "isolation");
        switch (text)
        {
            case null or "namespace":
                return Contracts.Isolation.Namespace;
            case "uml":
                return Contracts.Isolation.Uml;
            default:
                cursor.Check("isolation", $"'{text}' is not an isolation. Write \"namespace\" or \"uml\".");
                return Contracts.Isolation.Namespace;
        }
    }

    private static ReleaseHooks Hooks(ReleaseCursor cursor, Dictionary<string, JsonElement> fields)
    {
        if (!fields.TryGetValue("hooks", out JsonElement element) || cursor.Object("hooks", element, HookFields) is not { } hooks)
            return new ReleaseHooks();
        return new ReleaseHooks
        {
            Health = cursor.Strings(hooks, "health", "hooks.health"),
            Migrate = cursor.Strings(hooks, "migrate", "hooks.migrate"),
            Verify = cursor.Strings(hooks, "verify", "hooks.verify"),
            Compensate = cursor.Strings(hooks, "compensate", "hooks.compensate"),
            Stop = cursor.Strings(hooks, "stop", "hooks.stop"),
            Check = cursor.Strings(hooks, "check", "hooks.check"),
            Reverse = cursor.Strings(hooks, "reverse", "hooks.reverse"),
            Pause = cursor.Strings(hooks, "pause", "hooks.pause"),
            Resume = cursor.Strings(hooks, "resume", "hooks.resume"),
            Cleanup = cursor.Strings(hooks, "cleanup", "hooks.cleanup"),
            Rejoin = cursor.Strings(hooks, "rejoin", "hooks.rejoin"),
            Activate = cursor.Strings(hooks, "activate", "hooks.activate"),
            Deactivate = cursor.Strings(hooks, "deactivate", "hooks.deactivate"),
            Repair = cursor.Strings(hooks, "repair", "hooks.repair"),
        };
    }
}
