using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace VersionManager.Fleet.Images;

/// <summary>A container image: how it runs, and its layers, the lowest first.</summary>
/// <param name="Archive">The image's files.</param>
/// <param name="Process">How it runs.</param>
/// <param name="Layers">The names of the layers' archives.</param>
internal sealed record ContainerImage(ImageArchive Archive, ImageProcess Process, IReadOnlyList<string?> Layers)
{
    private const int MaxIndexDepth = 16;

    private const string Index = "index.json",
        DockerManifest = "manifest.json",
        // The provenance of an image, which BuildKit stores like another image.
        Attestation = "vnd.docker.reference.type";

    /// <summary>Finds the image for Linux on an architecture.</summary>
    /// <exception cref="ReleaseException">There is none, or there are several.</exception>
    public static ContainerImage In(ImageArchive archive, NodeArchitecture architecture)
    {
        ImagePlatform wanted = new("linux", architecture.Name);
        string? configuration;
        // Lazy, so that the layers of another platform are not downloaded.
        IEnumerable<string?> layers;
        if (archive.Has(Index))
        {
            ImageManifest manifest = Parse(archive, Find(archive, Index, wanted), ImageJson.Default.ImageManifest);
            (configuration, layers) = (
                BlobOf(archive, manifest.Config),
                (manifest.Layers ?? []).Select(layer => BlobOf(archive, layer, isLayer: true))
            );
        }
        else if (archive.Has(DockerManifest))
        {
            IReadOnlyList<DockerImage?> images = Parse(archive, DockerManifest, ImageJson.Default.IReadOnlyListDockerImage);
            if (images.Count != 1)
                throw Several(archive, images.Count, wanted);
            (configuration, layers) = (images[0]?.Config, images[0]?.Layers ?? []);
        }
        else
        {
            throw archive.Fault(
                $"has neither {Index} nor {DockerManifest}. Make it with 'docker save', 'podman save' or 'skopeo copy'; of a container's files alone, make a release with -Root."
            );
        }
        ImageConfiguration image = Parse(archive, configuration, ImageJson.Default.ImageConfiguration);
        if (string.IsNullOrEmpty(image.Os))
            throw archive.Fault("names no operating system. It may be another kind of artifact, such as a Helm chart.");
        ImagePlatform platform = new(image.Os, image.Architecture);
        if (platform != wanted)
            throw OtherPlatforms(archive, [platform], wanted);
        return new ContainerImage(archive, image.Config ?? new ImageProcess(), [.. layers]);
    }

    /// <summary>The name of the manifest that an index, or an index in it, has for nodes.</summary>
    private static string Find(ImageArchive archive, string index, ImagePlatform wanted, int depth = 0)
    {
        if (depth > MaxIndexDepth)
            throw archive.Fault($"has indexes nested more than {MaxIndexDepth} deep.");
        ImageDescriptor[] all =
        [
            .. (Parse(archive, index, ImageJson.Default.ImageIndex).Manifests ?? [])
                .OfType<ImageDescriptor>()
                .Where(image => image.Annotations?.ContainsKey(Attestation) != true),
        ];
        ImageDescriptor[] images =
        [
            .. all.Where(image => image.Platform is null || image.Platform with { Variant = null } == wanted)
                .DistinctBy(image => image.Digest),
        ];
        if (images.Length == 0 && all.Length > 0)
            throw OtherPlatforms(archive, [.. all.Select(image => image.Platform! with { Variant = null }).Distinct()], wanted);
        // The baseline runs on every processor of the architecture.
        if (Array.FindAll(images, image => image.Platform?.Variant is null or "" or "v1" or "v8") is [var baseline])
            images = [baseline];
        if (images.Length != 1)
            throw Several(archive, images.Length, wanted);
        string name = BlobOf(archive, images[0]);
        return
            images[0].MediaType?.Contains("index", StringComparison.Ordinal) == true
            || images[0].MediaType?.Contains("manifest.list", StringComparison.Ordinal) == true
            ? Find(archive, name, wanted, depth + 1)
            : name;
    }

    private static ReleaseException Several(ImageArchive archive, int count, ImagePlatform wanted) =>
        archive.Fault(
            $"has {count} images for {wanted}. "
                + (archive.Reference is null ? "Save exactly one, by its name and tag." : "Name one by its digest.")
        );

    private static ReleaseException OtherPlatforms(ImageArchive archive, ImagePlatform[] found, ImagePlatform wanted) =>
        archive.Fault(
            $"is for {string.Join(", ", found.AsEnumerable())}, not for {wanted}. "
                + $"{(archive.Reference is null ? "Save" : "Push")} the image for that platform"
                + (
                    NodeArchitecture.All.FirstOrDefault(other => found.Contains(wanted with { Architecture = other.Name }))
                        is { } usable
                        ? $", or give -Architecture {usable} if the nodes have that."
                        : "."
                )
        );

    private static string BlobOf(ImageArchive archive, ImageDescriptor? file, bool isLayer = false)
    {
        if (file?.Digest?.Split(':') is not [("sha256" or "sha512") and var algorithm, string digest])
            throw archive.Fault($"names a file by '{file?.Digest}', which is no digest. Save the image again.");
        archive.Fetch?.Invoke(file, isLayer);
        return $"blobs/{algorithm}/{digest}";
    }

    private static T Parse<T>(ImageArchive archive, string? name, JsonTypeInfo<T> type)
    {
        try
        {
            return JsonSerializer.Deserialize(archive.Read(name), type) ?? throw new JsonException("it is null");
        }
        catch (JsonException error)
        {
            throw archive.Fault($"has a file '{name}' that cannot be read ({error.Message}). Save the image again.", error);
        }
    }
}
