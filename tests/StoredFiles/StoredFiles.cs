using System.Text.Json.Nodes;

namespace VersionManager.Tests;

/// <summary>A temporary copy of the files that a release stored (<c>tests/StoredFiles</c>).</summary>
internal sealed class StoredFiles : IDisposable
{
    public StoredFiles(string release)
    {
        string source = Path.Combine(AppContext.BaseDirectory, "StoredFiles", release);
        Names =
        [
            .. Directory.GetFiles(source, "*", SearchOption.AllDirectories).Select(path => Path.GetRelativePath(source, path)),
        ];
        foreach (string name in Names)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(this[name])!);
            File.Copy(Path.Combine(source, name), this[name]);
        }
    }

    public static TheoryData<string> Releases => ["904ad65", "139efe0", "5edadbf", "2638c51", "b53150a4", "ccea9d24", "abdca0c4"];

    /// <summary>The releases that have cutovers, events and write journals.</summary>
    public static TheoryData<string> CutoverReleases => ["5edadbf", "2638c51", "b53150a4", "ccea9d24", "abdca0c4"];

    /// <summary>The folder that contains <see cref="DataFolder"/>.</summary>
    public string Root { get; } = Directory.CreateTempSubdirectory("vm-stored-").FullName;

    public string DataFolder => Path.Combine(Root, "state");

    public IReadOnlyList<string> Names { get; }

    public string this[string name] => Path.Combine(DataFolder, name);

    /// <summary>The document with each field or list item removed, and with each set to null.</summary>
    public static IEnumerable<(string Change, string Json)> Mutations(string json)
    {
        int count = Descendants(JsonNode.Parse(json)!).Count();
        for (int index = 0; index < count; index++)
        {
            yield return Mutate(json, index, remove: true);
            yield return Mutate(json, index, remove: false);
        }
    }

    /// <summary>Asserts that every value of a stored document is still there after reading and writing it.</summary>
    public static void AssertPreserved(string stored, string rewritten)
    {
        Assert.NotEmpty(Values(stored));
        Assert.Empty(Values(stored).Except(Values(rewritten)));

        static IEnumerable<string> Values(string json) =>
            Descendants(JsonNode.Parse(json)!).OfType<JsonValue>().Select(value => $"{value.GetPath()} = {value}");
    }

    public void Dispose()
    {
        if (Directory.Exists(Root))
            Directory.Delete(Root, recursive: true);
    }

    private static (string Change, string Json) Mutate(string json, int index, bool remove)
    {
        JsonNode root = JsonNode.Parse(json)!;
        JsonNode node = Descendants(root).ElementAt(index);
        string change = $"{node.GetPath()} {(remove ? "removed" : "null")}";
        if (!remove)
            node.ReplaceWith<JsonNode?>(null);
        else if (node.Parent is JsonArray list)
            list.Remove(node);
        else
            node.Parent!.AsObject().Remove(node.GetPropertyName());
        return (change, root.ToJsonString());
    }

    private static IEnumerable<JsonNode> Descendants(JsonNode node)
    {
        IEnumerable<JsonNode?> children = node switch
        {
            JsonObject fields => fields.Select(field => field.Value),
            JsonArray items => items,
            _ => [],
        };
        return children.OfType<JsonNode>().SelectMany(child => Descendants(child).Prepend(child));
    }
}
