using System.Text.Json.Serialization;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Etcd.Configuration;
using VersionManager.Recipes.Etcd.Instance;
using VersionManager.Recipes.Etcd.Servers;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Etcd.Handovers;

/// <summary>An etcd process on the host or in a guest.</summary>
/// <param name="Process">With only the variables that affect etcd.</param>
/// <param name="Options">Its settings.</param>
/// <param name="Config">Its configuration file, if it has one.</param>
/// <param name="Unreadable">The options for TLS whose files its user cannot read on the host.</param>
/// <param name="HasPrograms">Whether the host has etcd and etcdctl at the path of its program.</param>
/// <param name="Version">The version of the host's program, if that runs.</param>
internal sealed record RunningMember(
    HostProcess Process,
    MemberOptions Options,
    string? Config,
    string[] Unreadable,
    bool HasPrograms,
    string? Version
)
{
    public static readonly Rule AllowedNameInFile = Rule.Refusal(
        "No flag matches {option} in {file}.",
        "Configure the member with flags or variables."
    );
    public static readonly Rule TlsFileNotOnHost = Rule.Refusal(
        "{option}={path} must be the absolute path of a file on the host that {user} can read.",
        "Restart the member with one."
    );
    public static readonly Rule UnsupportedUrl = Rule.Refusal("The member must listen on URLs like http://ADDRESS:PORT.");
    public static readonly Rule NoHostProgram = Rule.Refusal("The host needs etcd and etcdctl in {folder}.");
    public static readonly Rule ProgramReplaced = Rule.Refusal(
        "The member runs version {version}, but the host's {program} is another one.",
        "Restart the member first."
    );

    /// <summary>Like <see cref="Peer"/>, it is known once <see cref="DecideOptions"/> has passed.</summary>
    [JsonIgnore]
    public Endpoint Client => Options.EndpointOf(MemberOptions.ClientUrls)!;

    [JsonIgnore]
    public Endpoint Peer => Options.EndpointOf(MemberOptions.PeerUrls)!;

    public static RunningMember Observe(HostProcess process)
    {
        string program = process.Program;
        bool isEtcd = Path.GetFileName(program) == "etcd" && HostFiles.CanExecute(program);
        string? version = null;
        if (isEtcd)
            Attempt.Succeeds(() => version = Programs.ReadVersion(Host.Command(program)));
        (string? config, string raw) = (MemberOptions.ConfigFileOf(process), "");
        if (config is not null)
            Attempt.Require(
                () => raw = HostFiles.Read(Path.Combine(process.Folder, config)),
                $"Cannot read the configuration file {config}."
            );
        var options = MemberOptions.Of(process, config is null ? null : ConfigFile.Parse(RawText.Decode(raw), config), version);
        return new(
            process with
            {
                Environment = MemberOptions.VariablesIn(process.Environment),
            },
            options,
            config,
            [.. options.TlsFileNames.Where(name => !HostFiles.CanRead(options[name]))],
            isEtcd && HostFiles.CanExecute($"{program}ctl"),
            version
        );
    }

    public IEnumerable<Finding> DecideOptions()
    {
        foreach (string name in Options.Keys)
        {
            if (name.EndsWith("AUTO_TLS", StringComparison.Ordinal) && Options.IsOn(name))
                yield return StartChecks.AutoTls.Of(name);
            if (name.Split('_') is ["ETCD", "ALLOWED", ..] or ["ETCD", "PEER", "ALLOWED", ..])
                yield return AllowedNameInFile.Of(name, Config);
        }
        // The host and a guest have different working directories, and only a guest has the release's files.
        if (Options.TlsFileNames.FirstOrDefault(name => Options[name][0] != '/' || Unreadable.Contains(name)) is string file)
            yield return TlsFileNotOnHost.Of(file, Options[file], Process.Account.User);
        if (Client is null || Peer is null)
            yield return UnsupportedUrl.Of();
    }

    /// <param name="running">The version that the member reports.</param>
    public IEnumerable<Finding> DecideProgram(string running)
    {
        foreach (Finding finding in Programs.CheckVersion(running).Concat(HostRules.Plain(Process.Program)))
            yield return finding;
        if (!HasPrograms)
            yield return NoHostProgram.Of(Path.GetDirectoryName(Process.Program));
        else if (Version != running)
            yield return ProgramReplaced.Of(running, Process.Program);
    }
}
