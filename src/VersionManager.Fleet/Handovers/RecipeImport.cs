using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Fleet.Recipes;
using VersionManager.Fleet.Releases;

namespace VersionManager.Fleet.Handovers;

/// <summary>Makes the release of a service that a recipe has discovered.</summary>
/// <param name="recipe">The recipe.</param>
/// <param name="planned">What it has found.</param>
/// <param name="folder">Where the release is written.</param>
internal sealed class RecipeImport(Recipe recipe, PlannedHandover planned, string folder)
{
    private IReadOnlyDictionary<string, string> Files => planned.Plan.Files ?? new Dictionary<string, string>();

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
            HostPorts = [.. defaults.HostPorts.Except(plan.Ports ?? [])],
            State = plan.State?.OfType<string>().ToArray() ?? defaults.State,
            StopTimeoutSeconds = plan.StopTimeoutSeconds ?? defaults.StopTimeoutSeconds,
            Files = [],
        };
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
}
