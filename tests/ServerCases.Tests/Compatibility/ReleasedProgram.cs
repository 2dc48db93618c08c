using VersionManager.TestNetwork;

namespace VersionManager.ServerCases.Compatibility;

/// <summary>The vmrecipe of the newest release, or of VM_STORED_RELEASE. It is built once from the git history.</summary>
public sealed class ReleasedProgram
{
    private const string Newest = "abdca0c4";

    public ReleasedProgram()
    {
        string folder = Checkout.PathOf($"out/compat/{Commit}-recipes");
        if (!Directory.Exists(folder) && IsInHistory())
            Tool.Run(Checkout.PathOf("tests/StoredFiles/build-release.sh"), Commit, folder, "VersionManager.Recipes");
        Folder = Directory.Exists(folder) ? $"{folder}/vmproxy" : null;
    }

    public string Commit { get; } = Environment.GetEnvironmentVariable("VM_STORED_RELEASE") ?? Newest;

    /// <summary>Null if the checkout lacks the commit, as a source archive or a shallow clone does.</summary>
    public string? Folder { get; }

    private bool IsInHistory() =>
        Path.Exists(Checkout.PathOf(".git"))
        && Tool.Run("git", "-C", Checkout.PathOf(""), "rev-list", "--ignore-missing", "--max-count=1", Commit, "--") != "";
}
