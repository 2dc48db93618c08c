using System.Text.Json;
using System.Text.Json.Serialization;

namespace VersionManager.Fleet.Images;

/// <summary><c>index.json</c>, and each index that it names (OCI image index).</summary>
internal sealed record ImageIndex(IReadOnlyList<ImageDescriptor?>? Manifests);

/// <summary>A file of the image, by its digest.</summary>
internal sealed record ImageDescriptor(string? Digest)
{
    public string? MediaType { get; init; }

    public long Size { get; init; }

    public ImagePlatform? Platform { get; init; }

    public IReadOnlyDictionary<string, string>? Annotations { get; init; }
}

/// <summary>The system that an image is for.</summary>
internal sealed record ImagePlatform(string Os, string Architecture)
{
    /// <summary>The processor level, such as v3.</summary>
    public string? Variant { get; init; }

    /// <inheritdoc/>
    public override string ToString() => $"{Os} on {Architecture}";
}

/// <summary>The files of one image (OCI image manifest).</summary>
internal sealed record ImageManifest(ImageDescriptor? Config, IReadOnlyList<ImageDescriptor?>? Layers);

/// <summary>An image in Docker's own <c>manifest.json</c>.</summary>
internal sealed record DockerImage(
    [property: JsonPropertyName("Config")] string? Config,
    [property: JsonPropertyName("Layers")] IReadOnlyList<string?>? Layers
);

/// <summary>What an image is and how it runs (OCI image configuration).</summary>
internal sealed record ImageConfiguration(string Os, string Architecture)
{
    public ImageProcess? Config { get; init; }
}

/// <summary>How an image runs. Docker writes these names with capitals.</summary>
internal sealed record ImageProcess
{
    [JsonPropertyName("Entrypoint")]
    public IReadOnlyList<string?>? Entrypoint { get; init; }

    [JsonPropertyName("Cmd")]
    public IReadOnlyList<string?>? Command { get; init; }

    [JsonPropertyName("Env")]
    public IReadOnlyList<string?>? Environment { get; init; }

    [JsonPropertyName("User")]
    public string? User { get; init; }

    [JsonPropertyName("WorkingDir")]
    public string? WorkingFolder { get; init; }

    [JsonPropertyName("ExposedPorts")]
    public IReadOnlyDictionary<string, JsonElement>? Ports { get; init; }

    [JsonPropertyName("Volumes")]
    public IReadOnlyDictionary<string, JsonElement>? Volumes { get; init; }

    [JsonPropertyName("StopSignal")]
    public string? StopSignal { get; init; }

    [JsonPropertyName("Healthcheck")]
    public ImageHealth? Health { get; init; }
}

/// <summary>How an image says that it is healthy.</summary>
internal sealed record ImageHealth([property: JsonPropertyName("Test")] IReadOnlyList<string?>? Test);

/// <summary>The JSON serialization of an image's documents.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(ImageIndex))]
[JsonSerializable(typeof(ImageManifest))]
[JsonSerializable(typeof(IReadOnlyList<DockerImage?>))]
[JsonSerializable(typeof(ImageConfiguration))]
internal sealed partial class ImageJson : JsonSerializerContext;
