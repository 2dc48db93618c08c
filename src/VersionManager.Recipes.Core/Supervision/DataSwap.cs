using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Supervision;

/// <summary>
/// Replaces a stopped server's data folder with a complete copy, and keeps the previous data until the cutover's outcome is
/// known. A crash at any point leaves one of the two whole.
/// </summary>
public sealed class DataSwap(string data)
{
    /// <summary>Where copies are built and replaced data is deleted. Nothing in it is ever needed again.</summary>
    public string Scratch => $"{data}.scratch";

    /// <summary>Where <see cref="Install"/> expects a flushed copy.</summary>
    public string Copy => Path.Join(Scratch, "copy");

    public bool HasPrevious(string cutover) => Directory.Exists(Previous(cutover));

    public void Install(string cutover)
    {
        if (!Directory.Exists(Copy))
            throw new IOException($"{Copy} is missing.");
        // A repeated pre-copy replaces its own earlier copy.
        Files.MoveFolder(data, HasPrevious(cutover) ? Discarded() : Previous(cutover));
        Files.MoveFolder(Copy, data);
    }

    public void Restore(string cutover)
    {
        if (!HasPrevious(cutover))
            return;
        Files.MoveFolder(data, Discarded());
        Files.MoveFolder(Previous(cutover), data);
    }

    /// <summary>Undoes an interrupted exchange. Call it before the server starts.</summary>
    public void Recover()
    {
        if (!Directory.Exists(data) && AllPrevious() is [string previous, ..])
            Files.MoveFolder(previous, data);
    }

    /// <summary>Deletes the scratch folder, and the previous data of every cutover but one.</summary>
    public void Prune(string? keptCutover = null)
    {
        foreach (string previous in AllPrevious().Where(path => keptCutover is null || path != Previous(keptCutover)))
        {
            if (Directory.Exists(data))
                Files.MoveFolder(previous, Discarded());
        }
        Files.DeleteFolder(Scratch);
    }

    private string Previous(string cutover) => $"{data}.previous-{cutover}";

    private string[] AllPrevious() =>
        Directory.Exists(Path.GetDirectoryName(data))
            ?
            [
                .. Directory
                    .GetDirectories(Path.GetDirectoryName(data)!)
                    .Where(path => path.StartsWith(Previous(""), StringComparison.Ordinal)),
            ]
            : [];

    private string Discarded() => Path.Join(Directory.CreateDirectory(Scratch).FullName, Guid.NewGuid().ToString("N"));
}
