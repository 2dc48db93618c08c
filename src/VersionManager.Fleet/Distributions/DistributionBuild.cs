namespace VersionManager.Fleet.Distributions;

/// <summary>The programs of another Debian suite, which a node installs into an archive.</summary>
internal sealed record DistributionBuild(NodeScripts Scripts, DebianServer Server, DistributionFacts Facts, DistributionPlan Plan)
{
    public const string Archive = "usr.tar",
        PackageList = "usr.packages";

    private const string MissingLocale = "missing locale ";

    /// <summary>Asks the node which packages are needed. It changes nothing.</summary>
    /// <exception cref="NodeException">The node cannot make the archive.</exception>
    public static async Task<DistributionBuild> PlanAsync(
        NodeScripts scripts,
        DebianServer server,
        IReadOnlyList<string> wanted,
        IReadOnlyList<string> kept,
        CancellationToken cancellation
    )
    {
        RemoteResult observed = await scripts
            .RunAsync("observe.sh", [], server.Extensions, null, cancellation)
            .ConfigureAwait(false);
        var facts = new DistributionFacts(observed.Output);
        return new(scripts, server, facts, DistributionPlan.Decide(server, facts, scripts.Suite, wanted, kept, scripts.Fault));
    }

    /// <summary>Saves the archive and the list of its packages in an existing folder.</summary>
    /// <exception cref="NodeException">The node failed. The folder has no new file.</exception>
    public async Task WriteAsync(string folder, Action<string> warn, CancellationToken cancellation)
    {
        string partial = Path.Combine(folder, Archive + ".partial");
        try
        {
            RemoteResult built;
            using (FileStream archive = File.Create(partial))
            {
                (string, string)[] variables =
                [
                    ("sources", string.Join(' ', Facts.Sources)),
                    ("packages", string.Join(',', Plan.Packages)),
                    ("previous", Server.PreviousPackage ?? ""),
                ];
                built = await Scripts.RunAsync("build.sh", variables, Plan.Folders, archive, cancellation).ConfigureAwait(false);
            }
            foreach (
                string line in built.Error.Split('\n').Where(line => line.StartsWith(MissingLocale, StringComparison.Ordinal))
            )
                warn($"The release lacks the locale {line[MissingLocale.Length..]}. If it is used, add it to /etc/locale.gen.");
            File.WriteAllText(Path.Combine(folder, PackageList), string.Join('\n', Plan.Packages) + "\n");
            File.Move(partial, Path.Combine(folder, Archive), overwrite: true);
        }
        finally
        {
            File.Delete(partial);
        }
    }
}
