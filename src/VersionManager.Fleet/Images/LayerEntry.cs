using System.Collections.Immutable;
using System.Formats.Tar;
using System.Text;

namespace VersionManager.Fleet.Images;

/// <summary>The header of a tar entry. Its strings hold one byte per character, because Linux names and extended attributes need
/// not be UTF-8.</summary>
internal sealed record LayerEntry(TarEntryType Type, string Name)
{
    public string Link { get; init; } = "";

    public long Mode { get; init; }

    public long User { get; init; }

    public long Group { get; init; }

    public long Size { get; init; }

    /// <summary>The modification time, in seconds since 1970.</summary>
    public decimal Modified { get; init; }

    /// <summary>The pax records of the extended attributes.</summary>
    public ImmutableArray<KeyValuePair<string, string>> Attributes { get; init; } = [];

    /// <summary>The memory that the entry's strings take, in characters.</summary>
    public long TextLength => Name.Length + Link.Length + Attributes.Sum(record => record.Key.Length + record.Value.Length);

    /// <summary>Converts text to one UTF-8 byte per character.</summary>
    public static string Encode(string text) => Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(text));

    /// <summary>Reverses <see cref="Encode"/>.</summary>
    public static string Decode(string bytes) => Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(bytes));
}
