using System.Diagnostics;

namespace VersionManager.Kernel.Files;

/// <summary>Works on whole folders that an image or an application has filled.</summary>
internal static class FolderTree
{
    /// <summary>Deletes a folder, if it exists, without following links.</summary>
    /// <exception cref="IOException">Something in it cannot be deleted.</exception>
    public static void Delete(string folder)
    {
        if (!Directory.Exists(folder))
            return;
        try
        {
            Directory.Delete(folder, recursive: true);
        }
        catch (IOException)
        {
            // .NET cannot address names that are not UTF-8, or paths longer than PATH_MAX.
            using Process remove = Process.Start("/bin/rm", ["-rf", "--one-file-system", "--", folder]);
            remove.WaitForExit();
            if (remove.ExitCode != 0)
                throw;
        }
    }
}
