using VersionManager.Contracts;

namespace VersionManager.Fleet.Inventories;

/// <summary>An inventory as Ansible can read it. Ansible accepts neither a byte order mark nor UTF-16, so an inventory with such
/// files is mirrored in a private temporary folder, with its variable folders.</summary>
internal sealed class AnsibleSource : IDisposable
{
    private static readonly string[] VariableFolders = ["group_vars", "host_vars"];

    private readonly string _folder;
    private readonly DirectoryInfo? _mirror;

    public AnsibleSource(string path)
    {
        bool isFolder = Directory.Exists(path);
        _folder = isFolder ? Path.TrimEndingDirectorySeparator(path) : Path.GetDirectoryName(Path.GetFullPath(path))!;
        string[] files = isFolder
            ? [.. FilesIn(path)]
            : [path, .. VariableFolders.SelectMany(name => FilesIn(Path.Join(_folder, name)))];
        byte[]?[] converted = [.. files.Select(Converted)];
        Location = path;
        if (converted.All(content => content is null))
            return;
        _mirror = Directory.CreateTempSubdirectory("vm-inventory-");
        Location = Mirrored(path);
        try
        {
            foreach ((string file, byte[]? content) in files.Zip(converted))
            {
                Directory.CreateDirectory(Path.GetDirectoryName(Mirrored(file))!);
                if (content is null)
                    File.CreateSymbolicLink(Mirrored(file), Path.GetFullPath(file));
                else
                    File.WriteAllBytes(Mirrored(file), content);
            }
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>The path to give to Ansible.</summary>
    public string Location { get; }

    /// <summary>A message of Ansible, with the user's paths in place of the mirror's.</summary>
    public string WithOriginalPaths(string message) =>
        _mirror is null ? message : message.Replace(_mirror.FullName, _folder, StringComparison.Ordinal);

    public void Dispose() => _mirror?.Delete(recursive: true);

    private static IEnumerable<string> FilesIn(string folder) =>
        Directory.Exists(folder)
            ? Directory.EnumerateFiles(folder, "*", new EnumerationOptions { RecurseSubdirectories = true })
            : [];

    // Null for a file that needs no conversion. Ansible reports one that cannot be read, if it needs it.
    private static byte[]? Converted(string file)
    {
        try
        {
            byte[] content = InputFile.Read(file, InputFile.ListLimit);
            ReadOnlySpan<byte> utf8 = TextFile.ToUtf8(content).Span;
            return utf8.SequenceEqual(content) ? null : utf8.ToArray();
        }
        catch (Exception error) when (error is (IOException and not FileLimitException) or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private string Mirrored(string path) => Path.GetFullPath(Path.GetRelativePath(_folder, path), _mirror!.FullName);
}
