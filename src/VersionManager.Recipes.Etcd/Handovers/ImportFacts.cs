using System.Text.RegularExpressions;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Etcd.Configuration;
using VersionManager.Recipes.Hosts;

namespace VersionManager.Recipes.Etcd.Handovers;

/// <summary>
/// A member to import, the host's addresses, and etcd's help if the member has a configuration file. All options become settings
/// of the node, so that every member gets the same release.
/// </summary>
internal sealed partial record ImportFacts(
    RunningMember Member,
    string Data,
    DataDisk Disk,
    HostService Service,
    string[] Addresses,
    string Help,
    bool IsForwarded = true,
    bool HasPackage = false
)
{
    public static readonly Rule UnsupportedFlag = Rule.Refusal("Restart the member without --{flag} first.");
    public static readonly Rule MemberRejectsLocalhost = Rule.Refusal(
        "Add localhost to --host-whitelist, and restart the member: the recipe's hooks use it."
    );
    public static readonly Rule SeveralPorts = Rule.Refusal(
        "The member must listen on one TCP port for each purpose, but has {urls}."
    );
    public static readonly Rule MixedSchemes = Rule.Refusal(
        "A guest cannot serve one port both with and without TLS, but the member has {urls}."
    );
    public static readonly Rule MoreAddresses = Rule.Refusal(
        "The member has {urls}, but a guest would also be reachable at {address}.",
        "Restrict port {port} in the host's firewall, and restart the member with {scheme}://0.0.0.0:{port}."
    );
    public static readonly Rule MetricsUrlsDropped = Rule.Warning(
        Harm.Access,
        "--listen-metrics-urls is dropped.",
        "Point its clients at /metrics and /health of the client port, and restart the member without it."
    );
    public static readonly Rule OptionWithoutFlag = Rule.Warning(Harm.None, "etcd has no flag for {option}, so it may be lost.");
    public static readonly Rule ProtectionWithoutFlag = Rule.Warning(
        Harm.Access,
        "etcd has no flag for {option}, which may affect access or durability.",
        "Remove it from the file, and restart the member."
    );
    public static readonly Rule ImportWithoutUnit = Rule.Warning(
        Harm.None,
        "Nothing keeps the host's etcd from being started again.",
        "Disable its start at boot."
    );

    public static readonly Rule PurgeDeletesData = Rule.Warning(
        Harm.None,
        "Purging the package etcd-server, also by 'apt autoremove --purge', deletes {folder} and the user etcd."
    );

    private const string State = "/var/lib/etcd-cluster";

    public (HostPlan Plan, List<Finding> Findings) Decide(string application)
    {
        (HostProcess process, int client, int peer) = (Member.Process, Member.Client.Port, Member.Peer.Port);
        string user = process.Account.Name;
        MemberOptions options = AdaptOptions();
        List<Finding> findings =
        [
            .. DecideListener(MemberOptions.ClientUrls, client),
            .. DecideListener(MemberOptions.PeerUrls, peer),
            .. DecideOptions(Member.Options),
            .. Member.Config is null ? [] : DecideFile(options),
            .. Disk.Check(application),
            .. HostRules.CheckLogs(application, Member.Options.Find("ETCD_LOG_OUTPUTS")?.Split(',') ?? []),
            Finding.Note($"The member keeps its id and its name. The log moves to {FrontEnd.Current.Log}."),
            Finding.Note(
                $"Make the next release with {FrontEnd.Current.MakeRelease} -Recipe etcd -User {user} "
                    + $"-Port tcp/{client}, tcp/{peer}."
            ),
        ];
        if (Service.Unit is null)
            findings.Add(ImportWithoutUnit.Of());
        if (HasPackage && Data.IsAtOrBelow("/var/lib/etcd"))
            findings.Add(PurgeDeletesData.Of(Data));
        Dictionary<string, string> settings = new(options);
        if ((client, peer) != (2379, 2380))
            (settings[Variable.ClientPort.Name], settings[Variable.PeerPort.Name]) = ($"{client}", $"{peer}");
        string[] words = [.. process.Environment, process.Program, .. process.Arguments];
        HostPlan plan = Service.Plan(
            client,
            HostService.StartCommand(process.Account, process.Folder, $"{Data}/etcd.log", words)
        );
        plan = plan with
        {
            Version = Version.Parse(string.Concat(Member.Version!.TakeWhile(c => char.IsAsciiDigit(c) || c == '.'))),
            User = user,
            StopTimeoutSeconds = 60,
            Ports = [$"tcp/{client}", $"tcp/{peer}"],
            Environment = new Dictionary<string, string> { [Variable.Bin.Name] = Path.GetDirectoryName(process.Program)! },
            State = [State],
            Folders = [new(FolderKind.State, Data, State)],
            Settings = settings,
            Variables = new Origin(user, process.Program, Data, Member.Client, Member.Peer, options, plan.Start).ToVariables(),
        };
        return (plan, findings);
    }

    private static IEnumerable<Finding> DecideOptions(MemberOptions given)
    {
        if (given.IsOn("ETCD_FORCE_NEW_CLUSTER"))
            yield return UnsupportedFlag.Of("force-new-cluster");
        if (given.ContainsKey("ETCD_LISTEN_CLIENT_HTTP_URLS"))
            yield return UnsupportedFlag.Of("listen-client-http-urls");
        if (given.Find("ETCD_HOST_WHITELIST") is not "*" and string hosts && !hosts.Split(',').Contains("localhost"))
            yield return MemberRejectsLocalhost.Of();
        if (given.ContainsKey("ETCD_LISTEN_METRICS_URLS"))
            yield return MetricsUrlsDropped.Of();
    }

    private IEnumerable<Finding> DecideFile(MemberOptions options)
    {
        // The help omits the gateway.
        IEnumerable<string> known = Flag()
            .Matches($"{Help} --enable-grpc-gateway ")
            .Select(flag => Settings.VariableOf(flag.Value));
        yield return Finding.Note($"The settings are those that {Member.Config} has now.");
        foreach (string name in options.Keys.Except(known).Where(name => name.StartsWith("ETCD_", StringComparison.Ordinal)))
            yield return (MemberOptions.IsProtective(name) ? ProtectionWithoutFlag : OptionWithoutFlag).Of(name);
    }

    private IEnumerable<Finding> DecideListener(string name, int port)
    {
        (string[] urls, string scheme, string option) = (
            Urls(name),
            Member.Options.SchemeOf(name),
            $"{name}={Member.Options[name]}"
        );
        if (urls.Any(url => Endpoint.OfUrl(url)?.Port != port))
            return [SeveralPorts.Of(option)];
        if (urls.Any(url => url.Split(':')[0] != scheme))
            return [MixedSchemes.Of(option)];
        string[] hosts = [.. urls.Select(url => Endpoint.OfUrl(url)!.Host.Trim('[', ']'))];
        if (IsLocal(name) || hosts.Any(host => host is "0.0.0.0" or "::"))
            return [];
        if (Addresses.Except(hosts).FirstOrDefault(host => !host.StartsWith("169.254.", StringComparison.Ordinal)) is { } other)
            return [MoreAddresses.Of(option, other, port, scheme)];
        if (!IsForwarded)
            return [];
        var note = Finding.Note($"Port {port} is open at every address of the node, also at those that it gets later.");
        return [note, .. name == MemberOptions.ClientUrls ? HostRules.CheckWidened(port, hosts) : []];
    }

    private MemberOptions AdaptOptions()
    {
        var options = MemberOptions.Parse(Member.Options.Lines);
        // A guest listens either on 127.0.0.1 or on every address of its node.
        foreach (string name in new[] { MemberOptions.ClientUrls, MemberOptions.PeerUrls })
        {
            string host = IsLocal(name) ? Options.Loopback : "0.0.0.0";
            options[name] = $"{options.SchemeOf(name)}://{host}:{options.EndpointOf(name)!.Port}";
        }
        options.Remove("ETCD_LISTEN_METRICS_URLS");
        options.Remove("ETCD_LOG_OUTPUT");
        options.Remove("ETCD_FORCE_NEW_CLUSTER");
        if (options.Remove("ETCD_LOG_OUTPUTS"))
            options["ETCD_LOG_OUTPUTS"] = "stderr";
        // The recipe's defaults for these differ from etcd's.
        options.TryAdd(Variable.Name.Name, "default");
        options.TryAdd(Variable.Heartbeat.Name, "100");
        options.TryAdd(Variable.AdvertisedUrls.Name, "http://localhost:2379");
        return options;
    }

    private string[] Urls(string name) => Member.Options[name].Split([',', ' '], StringSplitOptions.RemoveEmptyEntries);

    private bool IsLocal(string name) => Urls(name).All(Loopback().IsMatch);

    [GeneratedRegex(@"://(localhost|127\.[0-9.]+|\[::1\]):")]
    private static partial Regex Loopback();

    [GeneratedRegex(@"(?<=[ \t]--)[a-z0-9-]+(?=[ \t])")]
    private static partial Regex Flag();
}
