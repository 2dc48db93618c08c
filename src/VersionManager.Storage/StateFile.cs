using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace VersionManager.Storage;

/// <summary>A small JSON file that is read once, at the start, and replaced whole at every change.</summary>
/// <typeparam name="T">The content; <see cref="IVersionedState.Format"/> tells which daemon wrote it.</typeparam>
/// <param name="path">The file.</param>
/// <param name="type">The content's JSON serialization.</param>
/// <param name="format">The newest format that this program knows.</param>
public sealed class StateFile<T>(string path, JsonTypeInfo<T> type, int format)
    where T : class, IVersionedState
{
    /// <summary>The file's path.</summary>
    public string Path { get; } = path;

    /// <summary>The content; null when there is no file yet.</summary>
    /// <exception cref="NewerStateException">A newer daemon wrote the file.</exception>
    /// <exception cref="JsonException">The file is damaged.</exception>
    public T? Load()
    {
        byte[] content;
        try
        {
            content = File.ReadAllBytes(Path);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
        // The number is read first, because a newer format may have any shape and must not count as damage.
        int found = FormatOf(content);
        return found <= format ? StoredJson.Read(content, type) : throw new NewerStateException(Path, found, format);
    }

    /// <summary>Replaces the content, durably; also on a full disk, unless the content has more than doubled.</summary>
    /// <exception cref="IOException">The disk is full or failed; the old content is untouched.</exception>
    public void Save(T value) => AtomicFile.Write(Path, JsonSerializer.SerializeToUtf8Bytes(value, type), keepsRoom: true);

    private int FormatOf(byte[] content)
    {
        const string name = nameof(IVersionedState.Format);
        using var document = JsonDocument.Parse(content);
        return
            document.RootElement is { ValueKind: JsonValueKind.Object } root
            && root.TryGetProperty(type.Options.PropertyNamingPolicy?.ConvertName(name) ?? name, out JsonElement field)
            && field.ValueKind == JsonValueKind.Number
            && field.TryGetInt32(out int number)
            && number > 0
            ? number
            : throw new JsonException("It does not say its format.");
    }
}
