using VersionManager.Contracts.Releases;
using VersionManager.Fleet.Images;
using VersionManager.Fleet.Recipes;
using VersionManager.Fleet.Registries;
using VersionManager.Fleet.Releases;

namespace VersionManager.Fleet.Building;

/// <summary>Makes a release of a folder's files, an image and a recipe, on the caller's thread.</summary>
internal sealed class ReleaseMaker(ReleaseRequest request, string folder, CancellationToken cancellation)
{
    /// <summary>Makes a path absolute.</summary>
    public required Func<string, string> Resolve { get; init; }

    public required Action<string, double?> Progress { get; init; }
    public required Action<string> Warn { get; init; }
    public Action<string>? Note { get; init; }
    public required Action<string> Verbose { get; init; }

    /// <summary>Writes the release.</summary>
    /// <param name="distribution">Fills the folder and supplies the recipe. If it returns null, so does this.</param>
    public ReleaseFolder? Make(Func<string, Recipe?>? distribution = null)
    {
        ReleaseBuilder.TargetIn(folder, request.Force);
        Recipe? recipe = request.Recipe is null ? null : RecipeCatalog.BuiltIn.Load(request.Recipe);
        if (distribution is not null && (recipe = distribution(folder)) is null)
            return null;
        ReleaseFolder release = recipe is null ? Build(null) : RecipeCopy.Apply(recipe, folder, () => Build(recipe));

        KnownFleet.Learn(request.Application, request.Version);
        return release;
    }

    private ReleaseFolder Build(Recipe? recipe) =>
        new ReleaseBuilder(folder)
        {
            Overwrite = request.Force,
            // A pattern such as *.py must not remove parts of the recipe.
            Exclude = recipe is null ? request.Exclude ?? [] : [.. request.Exclude ?? [], $"!/{Recipe.FolderName}/**"],
            Signer = request.SigningKey is null ? null : new(request.SigningKey),
            Progress = (done, total) => Progress("Hashing files", total == 0 ? null : (double)done / total),
            Warn = Warn,
            Note = Note,
            Settings = request.Settings,
            Original = request.Original,
        }.Build(ManifestOf(recipe), cancellation);

    private ReleaseManifest ManifestOf(Recipe? recipe)
    {
        ReleaseManifest manifest = request.Image is { } image
            ? ManifestOfImage(image, recipe)
            : request.Manifest(recipe?.Defaults);
        if (request.SharedState == true && manifest.State.Count > 0)
            manifest = ShareState(manifest);
        manifest = WithScratch(manifest);
        if (request.PrefersMigrationOnce && manifest.CanMigrateOnce())
            return manifest with { Migration = (manifest.Migration ?? new()) with { Start = MigrationStart.Once } };
        if (request.PrefersMigrationOnce)
            Warn(
                "The release has state folders or a verify hook, so every node runs the migrate hook, possibly at the same time. "
                    + "If it should, set MigrationStart = 'Automatic'. For uploads, set SharedState = $true."
            );
        return manifest;
    }

    private static ReleaseManifest ShareState(ReleaseManifest manifest)
    {
        if (manifest.Strategy == ReleaseStrategy.Cutover)
            throw new ReleaseFormatException([
                new("shared", "does not suit a cutover, which copies each version's own data. Leave out -SharedState."),
            ]);
        string[] state = [.. manifest.State.Select(path => Absolute(manifest, path)).Distinct()];
        if (state.Select(ReleaseRules.Folder).OfType<string>().FirstOrDefault() is { } fault)
            throw new ReleaseFormatException([new("state", fault)]);
        return manifest with
        {
            State = [],
            Shared = [.. state.Where(path => !state.Any(outer => outer != path && ReleaseRules.Covers(outer, path)))],
        };
    }

    private ReleaseManifest WithScratch(ReleaseManifest manifest)
    {
        string[] scratch = [.. request.Scratch?.Select(path => Absolute(manifest, path)).Distinct() ?? []];
        if (scratch.Select(ReleaseRules.Folder).OfType<string>().FirstOrDefault() is { } fault)
            throw new ReleaseFormatException([new("scratch", fault)]);
        if (request is { Scratch: null, Recipe: null, Image: null } && manifest.Usr is null)
        {
            scratch = [.. DefaultScratch.Find(request.Original ?? folder, manifest)];
            if (scratch.Length > 0)
                Note?.Invoke(
                    $"Scratch folders, which are empty at each start: {string.Join(", ", scratch)}. Change them with -Scratch."
                );
        }
        return manifest with { Scratch = scratch is [] ? null : scratch };
    }

    // The application names its folders relative to where it runs.
    private static string Absolute(ReleaseManifest manifest, string path)
    {
        string folder = (path.StartsWith("./", StringComparison.Ordinal) ? path[2..] : path).TrimEnd('/');
        return path.StartsWith('/') ? folder : $"{(manifest.WorkingFolder ?? manifest.Path).TrimEnd('/')}/{folder}";
    }

    private ReleaseManifest ManifestOfImage(string image, Recipe? recipe)
    {
        ReleaseManifest given = request.Manifest(recipe?.Defaults) with
        {
            Path = request.GuestPath ?? ImageRelease.TreePath,
            // A recipe's start script does not expect the image's signal.
            StopSignal = request.StopSignal ?? (recipe is null ? null : recipe.Defaults.StopSignal ?? "SIGTERM"),
        };
        using PulledImage? pulled = ImageReference.UnlessPath(image, path => Path.Exists(Resolve(path))) is { } reference
            ? new(reference, Resolve(DockerConfig.Folder), (status, done) => Progress(status, done), Warn, cancellation)
            : null;
        using ImageArchive archive = pulled?.Open() ?? new ImageArchive(Resolve(image));
        if (archive.Reference is not null)
            Verbose($"Pulling {archive.Reference}.");
        ImageRelease release = ImageRelease.Write(
            archive,
            folder,
            given,
            request.User ?? recipe?.User,
            done => Progress("Putting the image's layers together", done),
            cancellation,
            NodeArchitecture.Find(request.Architecture)
        );
        foreach (string warning in release.Warnings)
            Warn(warning);
        return release.Manifest;
    }
}
