using System.Management.Automation;
using VersionManager.Contracts.Releases;
using VersionManager.Fleet;
using VersionManager.Fleet.Distributions;
using VersionManager.Fleet.Recipes;

namespace VersionManager.Cmdlets;

// Takes the programs of an imported server from another Debian suite.
public sealed partial class NewAppReleaseCommand
{
    /// <summary>The code name of a Debian release, such as trixie. The node installs that release's server, and the packages of
    /// the installed extensions, into a temporary folder with mmdebstrap. They become the guest's /usr, as usr.tar.</summary>
    [Parameter(Mandatory = true, ParameterSetName = OfDistribution)]
    [ValidatePattern(@"(?-i)^[a-z]+\z")]
    public string Distribution { get; set; } = "";

    /// <summary>The release that Import-AppVersion wrote for Debian's PostgreSQL, MariaDB or Redis. It supplies the recipe, the
    /// defaults, and the configuration files that -Path does not have yet.</summary>
    [Parameter(Mandatory = true, ParameterSetName = OfDistribution)]
    [ValidateNotNullOrEmpty]
    [LocalPath]
    public string From { get; set; } = "";

    /// <summary>The node whose apt sources and installed packages are used. Of a cluster, name any one member.</summary>
    [Parameter(Mandatory = true, ParameterSetName = OfDistribution)]
    [NodeTransformation]
    [ArgumentCompleter(typeof(NodeCompleter))]
    [ValidateCount(1, 1)]
    public NodeReference[] BuildNode { get; set; } = [];

    /// <summary>Further packages. A server, such as valkey-server or postgresql-18, replaces the default one.</summary>
    [Parameter(ParameterSetName = OfDistribution)]
    [ValidatePattern(@"(?-i)^[a-z0-9][a-z0-9+.-]+\z")]
    public string[] Package { get; set; } = [];

    // Returns null if the operator declines or cancels.
    private Recipe? InstallDistribution(string folder)
    {
        var release = new DistributionRelease(LocalPath(this, From), Distribution);
        Recipe recipe = RecipeCatalog.BuiltIn.Load(release.RecipeName);
        string node = BuildNode[0].Name;
        DistributionBuild? planned = Evaluate(async output =>
        {
            output.Progress(node, $"Reading the package lists of {Distribution}");
            VmNode connected = await BuildNode[0].ConnectAsync(Cancellation).ConfigureAwait(false);
            return await release.PlanAsync(connected, Package, Cancellation).ConfigureAwait(false);
        });
        if (planned is null)
            return null;
        foreach (string warning in planned.Plan.Warnings)
            WriteWarning(Contracts.TerminalText.Escape($"{node}: {warning}"));
        string action =
            $"Write the release of {Application} {Version}, with {string.Join(", ", planned.Plan.Packages)} from {Distribution}"
            + (planned.Facts.Installed.Contains("mmdebstrap") ? "" : $", and install mmdebstrap on {node}");
        if (!ShouldProcess(folder, Contracts.TerminalText.Escape(action)))
            return null;
        Progress.Begin($"Making the release of {Application} {Version}", 1);
        ReleaseManifest? defaults = Evaluate(async output =>
        {
            output.Progress(node, $"Installing the packages of {Distribution}");
            await release.WriteAsync(planned, folder, output.WriteWarning, Cancellation).ConfigureAwait(false);
            return release.Defaults(recipe, planned.Plan);
        });
        return defaults is null ? null : recipe with { Defaults = defaults };
    }
}
