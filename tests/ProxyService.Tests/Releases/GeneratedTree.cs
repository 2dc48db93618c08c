using VersionManager.TestNetwork;

namespace VersionManager.ProxyService.Tests.Releases;

/// <summary>Writes random trees. Every tree has the same names, so paths change their kind from one tree to the next.</summary>
/// <param name="seed">Determines the sequence of trees.</param>
/// <param name="outside">A folder that some links point to.</param>
internal sealed class GeneratedTree(int seed, string outside)
{
    public static readonly string[] InnerNames = ["a", "dev", @"a\[b]?"];

    private static readonly string[] Names =
    [
        .. InnerNames,
        .. @"A|*|w\*|u\]|end\|[x]|-o|#c|;d| s |.hidden|...|'""$(x)`|%2F|h:p|\#012|tree|+ x|Köln|日本語|😀".Split('|'),
        "Ko\u0308ln",
        "\uFEFFbom",
        new('n', 255),
    ];

    private static readonly string[] Modes = ["644", "755", "444", "600", "777"];

    private readonly Random _random = new(seed);

    /// <summary>Every entry's type, mode, link target and SHA-256, according to find(1) and sha256sum(1).</summary>
    public static string[] Describe(string folder)
    {
        const string script = """
            cd "$1" &&
            find . ! -path ./release.json \( -type f -printf '%p %m\0' -exec sha256sum -z {} + -o -printf '%p %y %l\0' \)
            """;
        return [.. Tool.Run("sh", "-c", script, "sh", folder).Split('\0').Order(StringComparer.Ordinal)];
    }

    public void Write(string folder, int depth = 0)
    {
        Directory.CreateDirectory(folder);
        foreach (string name in depth == 0 ? Names : InnerNames)
        {
            string path = Path.Combine(folder, name);
            switch (_random.Next(8))
            {
                case 0 or 1:
                    File.WriteAllText(path, Pick("", "shared", new string('x', 3000) + _random.Next(), $"{_random.Next()}"));
                    File.SetUnixFileMode(path, (UnixFileMode)Convert.ToInt32(Pick(Modes), 8));
                    break;
                case 2 or 3:
                    File.CreateSymbolicLink(path, Pick(name, ".", "..", "no//such/", Pick(Names), outside, outside + "/a"));
                    break;
                case 4 or 5 when depth < 2:
                    Write(path, depth + 1);
                    break;
                case 6:
                    Directory.CreateDirectory(path);
                    break;
            }
        }
    }

    private string Pick(params string[] choices) => choices[_random.Next(choices.Length)];
}
