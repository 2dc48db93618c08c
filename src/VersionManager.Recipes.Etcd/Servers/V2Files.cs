using System.Globalization;
using System.Text;
using System.Text.Json;
using Microsoft.Win32.SafeHandles;

namespace VersionManager.Recipes.Etcd.Servers;

/// <summary>
/// Finds the top-level names of v2 keys in a member's files. No request lists those that start with an underscore, and none
/// reaches the store while the v2 API is off. The store is the JSON in the last *.snap file, with the log's later requests.
/// </summary>
internal static class V2Files
{
    private const int ChunkBytes = 4 << 20;
    private const int OverlapBytes = 64 << 10;

    /// <summary>
    /// Returns each name that was written, as a URL's path, and whether no request has tried to delete it since. Requests can
    /// fail and keys can expire, so only the server knows which exist. Null if no folder is a readable data directory.
    /// </summary>
    public static Dictionary<string, bool>? FindNames(params string[] folders)
    {
        if (Array.Find(folders, folder => Directory.Exists($"{folder}/member/wal")) is not string data)
            return null;
        try
        {
            Dictionary<string, bool> names = [];
            string? snapshot = List($"{data}/member/snap", "*.snap").LastOrDefault();
            if (snapshot is not null)
                ReadSnapshot(File.ReadAllBytes(snapshot), names);
            string[] logs = List($"{data}/member/wal", "*.wal");
            int first = Array.FindLastIndex(logs, log => string.CompareOrdinal(IndexOf(log), IndexOf(snapshot ?? "")) <= 0);
            foreach (string log in logs[Math.Max(first, 0)..])
                ReadLogFile(log, names);
            return names;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Each node has its path, and clients' keys are below /1. In a value, these quotes would be escaped.</summary>
    public static void ReadSnapshot(ReadOnlySpan<byte> bytes, Dictionary<string, bool> names)
    {
        while (bytes.IndexOf("\"Path\":\"/1/"u8) is >= 0 and int start)
        {
            bytes = bytes[(start + "\"Path\":".Length)..];
            var reader = new Utf8JsonReader(bytes);
            try
            {
                reader.Read();
                Add(Encoding.UTF8.GetBytes(reader.GetString()!), isDelete: false, names);
            }
            catch (Exception error) when (error is JsonException or InvalidOperationException)
            {
                // etcd would not load this file either.
            }
        }
    }

    /// <summary>A request is a protocol buffer whose fields 2 and 3 are the method and the path.</summary>
    public static void ReadLog(ReadOnlySpan<byte> bytes, Dictionary<string, bool> names)
    {
        for (int path = 0; bytes[path..].IndexOf("/1/"u8) is >= 0 and int offset; path++)
        {
            path += offset;
            // The path's length has seven bits in each byte.
            bool isLong = path >= 2 && bytes[path - 2] >= 0x80;
            ReadOnlySpan<byte> before = bytes[..Math.Max(path - (isLong ? 2 : 1), 0)];
            bool isDelete = before.EndsWith("\u0012\u0006DELETE\u001a"u8);
            if (!isDelete && !before.EndsWith("\u0012\u0003PUT\u001a"u8) && !before.EndsWith("\u0012\u0004POST\u001a"u8))
                continue;
            int length = isLong ? (bytes[path - 1] << 7) + (bytes[path - 2] & 0x7f) : bytes[path - 1];
            if (length > 3 && path + length <= bytes.Length)
                Add(bytes.Slice(path, length), isDelete, names);
        }
    }

    private static string[] List(string folder, string pattern) =>
        [.. Directory.GetFiles(folder, pattern).Order(StringComparer.Ordinal)];

    // Both kinds of names end with a Raft index of 16 hexadecimal digits.
    private static string IndexOf(string file) => Path.GetFileNameWithoutExtension(file).Split('-')[^1];

    // Reading the last requests of a chunk again, in their order, changes nothing.
    private static void ReadLogFile(string log, Dictionary<string, bool> names)
    {
        using SafeFileHandle file = File.OpenHandle(log, share: FileShare.ReadWrite);
        byte[] chunk = new byte[ChunkBytes + OverlapBytes];
        for (long offset = 0; RandomAccess.Read(file, chunk, offset) is > 0 and int count; offset += ChunkBytes)
            ReadLog(chunk.AsSpan(0, count), names);
    }

    private static void Add(ReadOnlySpan<byte> path, bool isDelete, Dictionary<string, bool> names)
    {
        int end = path[3..].IndexOf((byte)'/');
        if (isDelete && end >= 0)
            return;
        var name = new StringBuilder("/");
        foreach (byte each in end < 0 ? path[3..] : path.Slice(3, end))
        {
            bool isPlain = char.IsAsciiLetterOrDigit((char)each) || "_-."u8.Contains(each);
            name.Append(isPlain ? $"{(char)each}" : "%" + each.ToString("X2", CultureInfo.InvariantCulture));
        }
        if (!isDelete || names.ContainsKey($"{name}"))
            names[$"{name}"] = !isDelete;
    }
}
