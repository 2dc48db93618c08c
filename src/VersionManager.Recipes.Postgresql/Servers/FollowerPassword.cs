using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Postgresql.Servers;

/// <summary>
/// The password that last opened the follower. An operator may change POSTGRES_PASSWORD before a hook has carried the new one
/// there. The file is in the guest's memory, so that no disk or backup gets it.
/// </summary>
internal static class FollowerPassword
{
    private const string Folder = "/tmp/postgresql-follower";
    private const string FileName = $"{Folder}/password";

    public static string? Load() => File.Exists(FileName) ? File.ReadAllText(FileName) : null;

    public static void Save(string password)
    {
        if (Load() == password)
            return;
        Directory.CreateDirectory(Folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        Files.Replace(FileName, RawText.From(password), isDurable: false);
    }
}
