using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Fleet.Recipes;
using VersionManager.Fleet.Releases;

namespace VersionManager.Fleet.Handovers;

/// <summary>Makes the release of a service that a recipe has discovered.</summary>
/// <param name="recipe">The recipe.</param>
/// <param name="planned">What it has found.</param>
/// <param name="folder">Where the release is written.</param>
/// <param name="isClustered">Whether the service is a member of a cluster.</param>
internal sealed class RecipeImport(Recipe recipe, PlannedHandover planned, string folder, bool isClustered)
{
    /// <summary>Whether the version gets its data and clients only when a switch is asked for.</summary>
    public bool WaitsForSwitch { get; init; }

    /// <summary>An archive in the folder that becomes the guest's /usr; null for the host's.</summary>
    public string? Usr { get; init; }

    private IReadOnlyDictionary<string, string> Files => planned.Plan.Files ?? new Dictionary<string, string>();

    /// <summary>What may differ between the releases of two nodes.</summary>
    public string Describe() =>
        string.Join(
            ", ",
            [
                planned.Name,
                $"user {planned.Plan.User}",
                .. planned.Plan.Ports ?? [],
                .. planned.Plan.State?.OfType<string>() ?? [],
                .. planned
                    .Plan.Environment?.Select(variable => $"{variable.Key}={variable.Value}")
                    .Order(StringComparer.Ordinal)
                    .ToArray()
                    ?? [],
            ]
        );

    /// <summary>Fails unless the folder is missing, empty, or left unchanged from an earlier attempt.</summary>
    /// <exception cref="ReleaseException">Writing the release would replace or publish other files.</exception>
    public void Check()
    {
        // The names come from the node.
        if (
            Files.Keys.FirstOrDefault(name => ReleaseRules.FilePath(name) is not null || name.IndexOfAny(['\\', ':']) >= 0) is
            { } wrong
        )
            throw new ReleaseException(ReleaseErrorKind.InvalidRelease, folder, $"'{wrong}' cannot be a file of a release.");
        if (!Directory.Exists(folder))
            return;
        if (!isClustered && HasClusteredRelease())
            throw new ReleaseException(
                ReleaseErrorKind.ManifestExists,
                folder,
                $"'{folder}' has the release of a cluster. Name all of its nodes, or choose an empty folder with -Path."
            );
        string? other = Directory
            .EnumerateFiles(folder, "*", SearchOption.AllDirectories)
            .Select(path => Path.GetRelativePath(folder, path).Replace(Path.DirectorySeparatorChar, '/'))
            .Where(name =>
                !ReleaseFolder.NotInTree.Contains(name) && !name.StartsWith(Recipe.FolderName + "/", StringComparison.Ordinal)
            )
            .FirstOrDefault(name => Files.GetValueOrDefault(name) != File.ReadAllText(Path.Combine(folder, name)));
        if (other is not null)
            throw new ReleaseException(
                ReleaseErrorKind.ManifestExists,
                folder,
                $"'{folder}' has a file that is not the service's: {other}. Choose an empty folder with -Path."
            );
    }

    public ReleaseFolder Build(ReleaseSigner? signer, FleetWork work)
    {
        HostPlan plan = planned.Plan;
        ReleaseManifest defaults = recipe.Defaults;
        Dictionary<string, string> environment = defaults.Environment.ToDictionary();
        foreach ((string name, string value) in plan.Environment ?? new Dictionary<string, string>())
            environment[name] = value;
        ReleaseManifest manifest = defaults with
        {
            Application = planned.Application,
            Version = planned.Request.Version!,
            User = plan.User ?? defaults.User,
            Environment = environment,
            Ports = plan.Ports ?? defaults.Ports,
            HostPorts = [.. defaults.HostPorts.Union(plan.HostPorts ?? []).Except(plan.Ports ?? [])],
            State = plan.State?.OfType<string>().ToArray() ?? defaults.State,
            StopTimeoutSeconds = plan.StopTimeoutSeconds ?? defaults.StopTimeoutSeconds,
            Clustered = isClustered,
            Usr = Usr,
            Migration = WaitsForSwitch
                ? (defaults.Migration ?? new()) with
                {
                    Start = MigrationStart.Manual,
                }
                : defaults.Migration,
            Files = [],
        };
        // The originals may be private. The files must stay readable, because a guest gets their modes.
        Directory.CreateDirectory(folder);
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        foreach ((string name, string text) in Files)
            new RecipeFile(name, System.Text.Encoding.UTF8.GetBytes(text)).WriteTo(folder);
        var builder = new ReleaseBuilder(folder)
        {
            Overwrite = true,
            Signer = signer,
            Warn = work.Output.WriteWarning,
        };
        return RecipeCopy.Apply(recipe, folder, () => builder.Build(manifest, work.Cancellation));
    }

    private bool HasClusteredRelease()
    {
        try
        {
            return ReleaseFolder.Load(folder).Manifest.Clustered;
        }
        catch (ReleaseException)
        {
            return false;
        }
    }
}
