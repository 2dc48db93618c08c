using System.Text;

namespace VersionManager.Recipes.Os;

/// <summary>
/// Raw text has one character for each byte. Scripts and configuration files pass through this program in that form, because
/// their encoding is unknown.
/// </summary>
public static class RawText
{
    public static Encoding Encoding => Encoding.Latin1;

    public static string From(string text) => Encoding.GetString(Encoding.UTF8.GetBytes(text));

    /// <summary>Decodes as UTF-8, for messages, arguments and paths.</summary>
    public static string Decode(string raw) => Encoding.UTF8.GetString(Encoding.GetBytes(raw));

    public static string ReadFile(string path) => Encoding.GetString(File.ReadAllBytes(path));

    public static void WriteFile(string path, string raw)
    {
        using FileStream file = CreatePrivate(path, FileMode.Create);
        file.Write(Encoding.GetBytes(raw));
    }

    /// <summary>Only the owner can read a new file. The umask does not ensure that in a folder with a default ACL.</summary>
    public static FileStream CreatePrivate(string path, FileMode mode) =>
        new(
            path,
            new FileStreamOptions
            {
                Mode = mode,
                Access = FileAccess.Write,
                UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
            }
        );
}
