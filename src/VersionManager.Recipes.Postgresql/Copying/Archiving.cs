using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Postgresql.Instance;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Copying;

/// <summary>Completes the source's WAL archive after a switch, and hands its pgBackRest stanza to the target.</summary>
internal sealed class Archiving(ServerPair servers)
{
    private readonly Cutover _cutover = servers.Cutover;

    /// <summary>Archives the source's WAL so far. Waits for that if the stanza will reject it after the switch.</summary>
    public void FlushSource()
    {
        if (servers.Source.IsStandby)
            return;
        using Session session = servers.Source.Open();
        if (session.Value<string>("SHOW archive_mode") == "off")
            return;
        string last = session.Value<string>("SELECT pg_walfile_name(pg_switch_wal())");
        if (!Accepts(servers.Source, servers.Source))
            return;
        long Backlog() =>
            session.Value<long>(
                "SELECT count(*) FROM pg_ls_archive_statusdir() WHERE name ~ '^.{24}.ready$' AND left(name, 24) <= $1",
                last
            );
        // The archiver waits a minute after its failures.
        while (Backlog() is > 0 and long files)
            Waiting.Until(
                () => Backlog() < files,
                TimeSpan.FromSeconds(90),
                $"Version {_cutover.From} has not archived {files} WAL files"
            );
    }

    /// <summary>Until this succeeds, the target keeps its WAL.</summary>
    public void StartTarget() => Start(servers.Target);

    /// <summary>For the follow hook, whose source is the active version. Its primary may have died before the cleanup.</summary>
    public void ResumeAfterFailover()
    {
        const string Fails = "SELECT last_failed_time > coalesce(last_archived_time, '-infinity') IS TRUE FROM pg_stat_archiver";
        if (!servers.Source.IsStandby && servers.Source.Value<bool>(Fails) && Accepts(servers.Source, servers.Target))
            Start(servers.Source);
    }

    private bool Accepts(Server stanzaOwner, Server server) =>
        BackupStanza.Of(servers.Options, stanzaOwner)?.Systems().Contains(server.SystemIdentifier()) == true;

    private void Start(Server active)
    {
        if (active.IsStandby || BackupStanza.Of(servers.Options, active) is not BackupStanza stanza)
            return;
        servers.Hook.Activity = "Upgrading pgBackRest's stanza";
        stanza.Upgrade(servers.DataOf(active));
        // Wakes the archiver.
        active.Execute("SELECT pg_switch_wal()");
        servers.Hook.Activity = null;
    }
}
