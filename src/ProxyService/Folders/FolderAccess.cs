using VersionManager.Kernel.Files;

namespace VersionManager.ProxyService.Folders;

/// <summary>Gives the folder that takes a data path the access rules of the imported one.</summary>
internal static class FolderAccess
{
    /// <summary>Nobody may enter the folder who could not enter the model.</summary>
    /// <param name="imported">The model; null if the operator has deleted it.</param>
    /// <param name="path">The folder's real path.</param>
    public static void Copy(string? imported, string path)
    {
        using FolderHandle? model = imported is null ? null : FolderHandle.Find(imported);
        using FolderHandle own = FolderHandle.Find(path) ?? throw new IOException($"{path} is missing.");
        var allowed = (UnixFileMode)(model is null ? 0b111_101_000 : 0b010_111_111_101);
        // The server's account may have put another folder in the model's place, so the owner stays.
        if (model is not null && FileStatus.Read(model.PathOf("."), followsLink: false) is { } status)
            FileSystemCalls.TrySetGroup(own.PathOf("."), status.Group);
        // With a list, the group's bits are its mask. Without it, they would admit the folder's group.
        if (model is not null && !AccessLists.TryCopy(model, own))
            allowed = (UnixFileMode)0b111_000_000;
        File.SetUnixFileMode(own.PathOf("."), File.GetUnixFileMode((model ?? own).PathOf(".")) & allowed);
    }
}
