using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Redis.Protocol;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Handovers;

/// <summary>A configuration with its includes, as the server reads it without the recipe.</summary>
/// <param name="Lines">Raw text: a name in lower case, a space, and the rest.</param>
internal sealed record HostConfig(string[] Lines)
{
    public bool IsTlsOnly => this["port"] == "0";

    public int Port => (int)Words.Number(IsTlsOnly ? this["tls-port"] : this["port"] ?? "6379");

    /// <summary>What must not be edited between an import and the export. An import stores this text.</summary>
    public string Place => RawText.Decode($"dir {Stated("dir") ?? "./"}, port {Stated("port") ?? "6379"}");

    public CommandNames Commands => new(Named("rename-command").Select(line => line.Split(' ', 2)[1]));

    /// <summary>The last value of a directive, without quotes.</summary>
    public string? this[string name] => Stated(name) is string text ? Words.Unquote(text) : null;

    /// <summary>Relative includes start at <paramref name="folder"/>.</summary>
    public static HostConfig Read(string file, string folder = "/", int depth = 0) =>
        depth == 16
            ? throw new HookException($"{file} includes itself.")
            : Parse(HostFiles.Read(file), pattern =>
                Expand(Path.Combine(folder, pattern)).SelectMany(included => Read(included, folder, depth + 1).Lines)
            );

    /// <summary>The existing paths that match a pattern, in order.</summary>
    public static IEnumerable<string> Expand(string pattern) =>
        ConfigFile.Expand(pattern, folder => HostFiles.Entries(folder)).Where(HostFiles.Exists).Order(StringComparer.Ordinal);

    public static HostConfig Parse(string raw, Func<string, IEnumerable<string>>? include = null) =>
        new([
            .. ConfigFile
                .Lines(ConfigEdits.WithoutSparePort(raw))
                .SelectMany(line =>
                    line.Name switch
                    {
                        ConfigEdits.GuardName => [],
                        "include" => include?.Invoke(RawText.Decode(Words.Unquote(line.Text))) ?? [],
                        _ => [$"{line.Name} {line.Text}"],
                    }
                ),
        ]);

    /// <summary>This configuration with client certificates required, or null if the hooks would connect as before.</summary>
    public HostConfig? WithClientCertificates() =>
        IsTlsOnly && !Tls.NeedsIdentity(name => this[name]) ? new([.. Lines, "tls-auth-clients yes"]) : null;

    public HostConfig WithCommandsOf(HostConfig other) =>
        new([.. Lines.Where(line => line.Split(' ')[0] != "rename-command"), .. other.Named("rename-command")]);

    public string[] Named(params string[] names) => Array.FindAll(Lines, line => names.Contains(line.Split(' ')[0]));

    /// <summary>The file that a directive names, if any.</summary>
    public string? PathOf(string name, string data) =>
        this[name] is [_, ..] path ? Path.Combine(data, RawText.Decode(path)) : null;

    /// <summary>A user's password, if this configuration or the text of its ACL file has it in clear.</summary>
    public string? PasswordOf(string user, string acl) =>
        Named("user")
            .Concat(Parse(acl).Lines)
            .Where(line => line.StartsWith($"user {user} ", StringComparison.Ordinal))
            .SelectMany(line => line.Split(' '))
            .LastOrDefault(rule => rule is ['>', _, ..])
            ?[1..]
        ?? this["requirepass"];

    private string? Stated(string name) => Named(name).LastOrDefault()?[(name.Length + 1)..] is [_, ..] text ? text : null;
}
