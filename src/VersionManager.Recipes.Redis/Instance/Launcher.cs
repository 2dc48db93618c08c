using System.Diagnostics;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Redis.Protocol;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Instance;

/// <summary>Starts the server with the recipe's defaults, the release's configuration, and what a guest requires.</summary>
internal sealed class Launcher(Options options)
{
    /// <summary>A server opens some of these paths as soon as it reads them, so overriding them is not enough.</summary>
    public static bool IsForHosts(string directive) =>
        directive is "dir" or "logfile" or "pidfile" or "unixsocket" or "daemonize" or "supervised";

    /// <summary>The configuration has secrets, so it goes to standard input. The file is empty.</summary>
    public Process Start(bool isLocked)
    {
        byte[] config = RawText.Encoding.GetBytes(string.Join('\n', Lines(isLocked)) + "\n");
        if (options.Socket is string socket)
            Directory.CreateDirectory(Path.GetDirectoryName(socket)!);
        string[] arguments = File.Exists(options.Own.Rewritten) ? [options.Own.Rewritten, "-"] : ["-"];
        Process server = Process.Start(
            new ProcessStartInfo(options.Program, arguments) { RedirectStandardInput = true, WorkingDirectory = options.Release }
        )!;
        using Stream input = server.StandardInput.BaseStream;
        input.Write(config);
        return server;
    }

    /// <summary>Some settings take several arguments.</summary>
    public static IEnumerable<string> Format(string name, string value) =>
        name switch
        {
            _ when value.Length == 0 => [$"{name} \"\""],
            "save" => ["save \"\"", .. value.Split(' ').Chunk(2).Select(point => $"save {string.Join(' ', point)}")],
            "client-output-buffer-limit" => value.Split(' ').Chunk(4).Select(limit => $"{name} {string.Join(' ', limit)}"),
            "bind"
            or "oom-score-adj-values"
            or "latency-tracking-info-percentiles"
            or "shutdown-on-sigint"
            or "shutdown-on-sigterm" => [$"{name} {value}"],
            _ => [$"{name} {Words.Quote(value)}"],
        };

    private static string FormatPath(string name, string path) => $"{name} {Words.Quote(RawText.From(path))}";

    private List<string> Lines(bool isLocked)
    {
        ConfigFile config = options.Config;
        Dictionary<string, string> carried = new SavedPassword(options).WithoutOutdated(
            StateFolder.ReadSettings(options.Own.Carried)
        );
        var bind = Bind.Of(options);
        options.Hook.Report(bind.Check());
        List<string> lines = ["appendonly yes", "appendfsync always"];
        if (config["save"] is null && config.IsOn("appendonly", true))
            lines.Add("save \"\"");
        lines.AddRange(
            config
                .Directives.Where(line => !IsForHosts(line.Name) && line.Name is not ("requirepass" or "replicaof" or "slaveof"))
                .Select(line => $"{line.Name} {line.Text}")
        );
        lines.AddRange(bind.Directives());
        lines.AddRange(carried.SelectMany(setting => Format(setting.Key, setting.Value)));
        if (isLocked && WriteLock.Of(name => carried.GetValueOrDefault(name) ?? config[name]).Locked is var locked)
            lines.AddRange($"{WriteLock.CountName} {locked.Count}", $"{WriteLock.LagName} {locked.Lag}");
        if (options.IsShadow || File.Exists(options.Own.Isolated))
            lines.Add("cluster-enabled no");
        else if (new Role(options).Primary() is string primary)
            lines.Add($"replicaof {primary}");
        if (options.Socket is string socket)
            lines.Add(FormatPath("unixsocket", socket));
        return
        [
            .. lines,
            $"port {(options.IsTlsOnly ? 0 : options.Port)}",
            FormatPath("dir", options.Own.Folder),
            FormatPath("aclfile", config.AclFile),
        ];
    }
}
