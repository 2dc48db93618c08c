using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Postgresql.HostEdits;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Handovers;

/// <summary>Keeps the files that a reload reads current in every guest. That holds for /etc, and for shared folders.</summary>
internal static class ReloadImport
{
    public static readonly Rule HostEditsIgnored = Rule.Warning(
        Harm.None,
        "Edits of the host's configuration will have no effect and a reload will fail, because a guest may not see {file}.",
        "Move it to /etc, or to a folder of its own."
    );

    /// <summary>The draft must have all other folders.</summary>
    public static void Plan(ImportFacts facts, ImportDraft draft)
    {
        ServerFacts server = facts.Server;
        // Other findings cover the files that are left out.
        bool IsReported(string file) => file[0] != '/' || file.IsBelow(facts.Process.Data) || facts.IsHidden(file);
        foreach (string file in server.Certificates().Where(file => !IsReported(file)))
            draft.AddIf(!TryKeepCurrent(facts, draft, file), CertificateFile.CertificateRenewal, file);

        IEnumerable<string> included = RuleText.Includes($"{facts.Rules}\n{facts.Maps}").Where(file => !IsReported(file));
        if (server.ConfigurationFiles().Concat(included).FirstOrDefault(file => !TryKeepCurrent(facts, draft, file)) is { } stale)
        {
            draft.Findings.Add(HostEditsIgnored.Of(stale));
            draft.Settings[Variable.HostFiles.Name] = HostOrigin.Off;
            return;
        }
        string PathOf(string file) => facts.Real(file) is var real && real.IsBelow(facts.Process.Data) ? real : file;
        draft.Settings[Variable.HostFiles.Name] = new HostOrigin(
            facts.Process.Data,
            PathOf(facts.Process.Patroni is null ? server["config_file"] : BaseFile(server)),
            new(PathOf(server["hba_file"]), RuleText.Digest(facts.Rules)),
            new(PathOf(server["ident_file"]), RuleText.Digest(facts.Maps)),
            facts.IsForwarded ? facts.Served : [],
            facts.Process.Patroni?.Start.Split(' ')[^1]
        ).ToJson();
        draft.Note("Edits of the host's configuration and renewed certificates take effect with a reload, or that reload fails.");
    }

    // Patroni's postgresql.conf has a member's role, and pg_rewind copies it. Operators edit the file that it includes.
    private static string BaseFile(ServerFacts server)
    {
        string usual = $"{HostPaths.Parent(server["config_file"])}/postgresql.base.conf";
        string?[] files = [.. from entry in server.Entries where !entry.IsSystem() select entry.File];
        return files.Contains(usual) ? usual : files.FirstOrDefault(file => file != server["config_file"]) ?? usual;
    }

    // A link can be replaced as well as its target.
    private static bool TryKeepCurrent(ImportFacts facts, ImportDraft draft, string file)
    {
        string[] folders = [facts.Real(HostPaths.Parent(file)), HostPaths.Parent(facts.Real(file))];
        foreach (string folder in folders)
        {
            string[] granted = [.. from grant in draft.Folders where grant.Kind != FolderKind.Socket select grant.HostPath];
            if (granted.Append("/etc").Any(folder.IsAtOrBelow))
                continue;
            if (!CertificateFile.CanShare(folder, granted) || HostPaths.Home.IsAtOrBelow(folder))
                return false;
            draft.Share(Path.GetFileName(file), folder, isReadOnly: true);
        }
        return true;
    }
}
