using Google.Protobuf;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Etcd.Verification;

/// <summary>Collects the result of a comparison. It names keys, and never shows their values.</summary>
internal sealed class Findings
{
    private const int NamedInError = 3;

    public string Method { get; set; } = "keys by range";

    /// <summary>The leases, users, roles and settings that are equal.</summary>
    public long Objects { get; set; }

    /// <summary>The keys that are equal.</summary>
    public long Keys { get; set; }

    /// <summary>The keys of the copy that the source can no longer show.</summary>
    public long LostKeys { get; set; }

    public long Bytes { get; set; }

    /// <summary>The number of keys in the copy.</summary>
    public long Total { get; set; }

    public List<string> Differences { get; } = [];

    public List<string> NotCompared { get; } = [];

    /// <summary>Keys are arbitrary bytes.</summary>
    public static string Quote(ByteString key) =>
        $"'{string.Concat(key.Select(b => b is >= 0x20 and < 0x7f and not (byte)'\\' ? $"{(char)b}" : $"\\x{b:x2}"))}'";

    public void Add(string name, bool isInSource, bool isInCopy, string change) =>
        Differences.Add(
            !isInCopy ? $"{name} is missing"
            : !isInSource ? $"{name} is extra"
            : $"{name} {change}"
        );

    public Evidence ToEvidence()
    {
        string[] lost = LostKeys == 0 ? [] : [$"{LostKeys} keys: the source has since changed them and compacted its history"];
        double coverage = Total == 0 ? 1 : Math.Min(1, Keys / (double)Total);
        return new(Method, Objects + (Differences.Count == 0 ? 1 : 0), Keys, Bytes, Differences.Count == 0 ? coverage : 0)
        {
            Differences = Differences,
            NotCompared = [.. lost, .. NotCompared],
        };
    }

    /// <summary>Reports the comparison, and fails the hook if there is a difference.</summary>
    public void Conclude(Hook hook, string failure = "The copy differs from the source", string advice = "")
    {
        hook.Report(ToEvidence());
        if (Differences.Count == 0)
            return;
        IEnumerable<string> named = Differences.Take(NamedInError).Select(text => text.Length > 200 ? $"{text[..200]}..." : text);
        string more = Differences.Count > NamedInError ? "; and more" : "";
        throw new HookException($"{failure}: {string.Join("; ", named)}{more}. {advice}".TrimEnd());
    }
}
