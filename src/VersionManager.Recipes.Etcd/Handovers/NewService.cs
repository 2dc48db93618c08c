using System.Net;
using System.Text.RegularExpressions;
using VersionManager.Recipes.Hosts;

namespace VersionManager.Recipes.Etcd.Handovers;

/// <summary>The unit and the options file that an export writes for a version that was not imported.</summary>
internal sealed partial record NewService(string Application, string Version)
{
    public string Name => $"{Application}-{Version}";

    public string Unit => $"{Name}.service";

    public string OptionsFile => $"/etc/default/{Name}";

    public string[] Paths => [Systemd.FileOf(Unit), OptionsFile];

    /// <summary>With this cluster state, etcd does not start empty if its data is missing.</summary>
    public static MemberOptions OptionsOf(RunningMember member, string state, bool isImported, ImportedListeners listeners) =>
        MemberOptions.Parse([
            .. member.Options.Lines,
            .. Narrow(member.Options, MemberOptions.ClientUrls, listeners),
            .. Narrow(member.Options, MemberOptions.PeerUrls, listeners),
            $"ETCD_DATA_DIR={state}{(isImported ? "" : "/data")}",
            "ETCD_INITIAL_CLUSTER_STATE=existing",
        ]);

    /// <summary>As systemd's EnvironmentFile.</summary>
    public static string Format(MemberOptions options) =>
        string.Concat(options.Select(option => $"{option.Key}=\"{Special().Replace(option.Value, @"\$0")}\"\n"));

    public string[] Describe(RunningMember member, string state) =>
        Systemd.Describe(
            $"{Application} (etcd {member.Version})",
            member.Process.Account,
            state,
            "Type=notify",
            $"EnvironmentFile={OptionsFile}",
            $"ExecStart={member.Process.Program}",
            "Restart=on-failure",
            "RestartSec=5",
            "# etcd is ready only once it has a quorum.",
            "TimeoutStartSec=infinity",
            "LimitNOFILE=65536"
        );

    private static string[] Narrow(MemberOptions options, string name, ImportedListeners listeners)
    {
        if (
            options.EndpointOf(name) is not { Host: "0.0.0.0" or "[::]", Port: int port }
            || listeners.At(port) is not [_, ..] list
        )
            return [];
        IEnumerable<string> urls = list.Select(address => $"{options.SchemeOf(name)}://{new IPEndPoint(address, port)}");
        return [$"{name}={string.Join(',', urls)}"];
    }

    [GeneratedRegex("""["\\`$]""")]
    private static partial Regex Special();
}
