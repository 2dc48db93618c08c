using VersionManager.Contracts;
using VersionManager.Fleet;
using VersionManager.Fleet.Building;
using VersionManager.Fleet.Deployments;
using VersionManager.Fleet.Releases;

namespace VersionManager.Cmdlets;

/// <summary>Makes or loads the release of a deployment file.</summary>
/// <param name="deployment">The file.</param>
/// <param name="caller">The running cmdlet.</param>
/// <param name="keys">Key files from inventories and parameters.</param>
internal sealed class DeploymentRelease(Deployment deployment, VmCmdlet caller, IEnumerable<string> keys)
{
    private readonly string _folder = deployment.Folder;

    // A release for staging must not carry the keys of production either.
    private readonly PrivateFiles _private = new(
        deployment.Folder,
        deployment
            .File.WithSiblings()
            .SelectMany(file => new Deployment(file, caller).LocalFiles.Append(file.FullName))
            .Concat(deployment.LocalFiles)
            .Concat(keys)
    );

    /// <summary>The release that is already in the folder, or a placeholder.</summary>
    public ReleaseFolder Load()
    {
        try
        {
            if (File.Exists(Path.Combine(_folder, WellKnown.ManifestName)))
                return Check(ReleaseFolder.Load(_folder));
        }
        catch (ReleaseException) when (UnfinishedMarker.IsIn(_folder))
        {
            // The run needs nothing that a refused one has left.
        }
        return ReleaseFolder.Placeholder(_folder, deployment.Application);
    }

    /// <summary>Makes the release in the folder, or in <paramref name="scratch"/>.</summary>
    public ReleaseFolder Make(
        Version version,
        ScratchFolder? scratch,
        Func<ReleaseRequest, ReleaseRequest> addDefaults,
        CancellationToken cancellation
    )
    {
        Dictionary<string, object> arguments = deployment.Release.ToArguments();
        if (!arguments.ContainsKey("Image") && !arguments.ContainsKey("Recipe"))
        {
            if (!arguments.ContainsKey("Start") && !arguments.ContainsKey("Worker"))
                throw deployment.File.Error(deployment.File["Release"], "Release needs Start, Image or Recipe.");
            if (!Directory.Exists(_folder))
                throw deployment.File.Error(null, $"Release.Path '{_folder}' does not exist. Build the application first.");
        }
        string[] exclude = [.. (string[]?)deployment.Release["Exclude"] ?? [], .. _private.Patterns];
        if (Directory.Exists(_folder))
            scratch?.Fill(_folder, exclude, cancellation);
        string target = scratch?.FullName ?? _folder;
        var request = NewAppReleaseCommand.RequestOf(deployment.Release, caller) with
        {
            Application = deployment.Application,
            Version = version,
            Exclude = exclude,
            Force = true,
            Settings = [.. deployment.ReadSettings().Keys],
            Original = scratch is not null && Directory.Exists(_folder) ? _folder : null,
        };
        request = addDefaults(request);
        // First, because the process may be killed at any moment.
        UnfinishedMarker.Write(target);
        NewAppReleaseCommand.Make(request, target, caller);
        var release = ReleaseFolder.Load(target);
        // The copy is outside the repository.
        if (scratch is not null)
            GitIgnoredFiles.Warn(_folder, release.Manifest, caller.WriteWarning, cancellation);
        return Check(release);
    }

    /// <summary>What is wrong with the files of the release that was made or loaded.</summary>
    public IReadOnlyList<Contracts.Findings.Finding> Findings { get; private set; } = [];

    private ReleaseFolder Check(ReleaseFolder release)
    {
        string? fault =
            release.Manifest.Application != deployment.Application ? $"is of the application {release.Manifest.Application}"
            : _private.FindIn(release.Manifest) is { } file ? $"includes '{file}', which must not reach the nodes"
            : null;
        Findings = [.. _private.KeysIn(release.Manifest)];
        return fault is null
            ? release
            : throw deployment.File.Error(null, $"The release in '{_folder}' {fault}. Make it again with -Version.");
    }
}
