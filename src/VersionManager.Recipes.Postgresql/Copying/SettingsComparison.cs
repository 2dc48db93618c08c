using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Instance;
using VersionManager.Recipes.Postgresql.Servers;
using VersionManager.Recipes.Postgresql.Settings;

namespace VersionManager.Recipes.Postgresql.Copying;

/// <summary>Compares the settings and access rules of both servers.</summary>
internal sealed class SettingsComparison(ServerPair servers)
{
    private const string CarriedFile = "versionmanager-carried.conf";
    private readonly Hook _hook = servers.Hook;

    public Finding[] Findings(bool beforePhysicalCopy)
    {
        SettingsFacts facts = Observe(beforePhysicalCopy, RawText.Decode);
        return [.. AccessDecision.Findings(facts), .. new SettingsDecision(facts).Findings()];
    }

    /// <summary>Gives a physical copy the source's settings that the target's release does not state.</summary>
    public void CarryTo(string data)
    {
        const string Include = $"include_if_exists '{CarriedFile}'";
        SettingsFacts facts = Observe(beforePhysicalCopy: true, raw => raw);
        RawText.WriteFile(Path.Join(data, CarriedFile), new SettingsDecision(facts).CarriedText());
        string own = Path.Join(data, "postgresql.conf");
        if (RawText.ReadFile(own) is string text && !text.Contains(Include, StringComparison.Ordinal))
            RawText.WriteFile(own, $"{text}\n{Include}\n");
        try
        {
            servers.Options.Client("postgres", "-C", "port", "-D", data).Run();
        }
        catch (HookException error)
        {
            throw new HookException($"State a valid value in the newer release's postgresql.conf: {error.Message}");
        }
    }

    // Messages need decoded text, and carried values their bytes.
    private SettingsFacts Observe(bool beforePhysicalCopy, Func<string, string> decode)
    {
        ServerSettings Describe(Server server) =>
            ServerSettings.Parse(decode(server.PlainPsql().Scripts("describe-settings").Run()));
        SwitchRequest request = servers.Request with
        {
            Accepted = [.. servers.Options.Accepted.Select(RawText.From).Select(decode)],
        };
        return new(request, Describe(servers.Source), Describe(servers.Target))
        {
            IsBeforePhysicalCopy = beforePhysicalCopy,
            StatedChecksums = servers.Options.StatedChecksums,
            PatroniParameters = Variable.Patroni.Text(_hook) is null
                ? null
                : PatroniCluster.Parameters(PatroniCluster.ConfigurationOf(servers.Source)),
            HasJoined = PatroniMembership.Load(servers.Options) is not null,
            HasIPv6 = _hook["VM_ADDRESS6"] is not null,
        };
    }
}
