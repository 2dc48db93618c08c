using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Instance;

/// <summary>The Patroni cluster that this version's data belongs to. Its file has a line for each field.</summary>
/// <param name="Scope">The cluster's name in the configuration store.</param>
/// <param name="Cutover">The cutover that made the data; empty for imported data.</param>
/// <param name="IsFounder">Whether the server was the primary of that cutover.</param>
internal sealed record PatroniMembership(string Scope, string Cutover, bool IsFounder)
{
    public static string Folder(Options options) => Path.Join(options.State, "patroni");

    public static PatroniMembership? Load(Options options) =>
        !File.Exists(FileOf(options)) ? null
        : File.ReadAllLines(FileOf(options)) is [string scope, string cutover, string role, ..]
            ? new(scope, cutover, role == "founder")
        : throw new HookException($"{FileOf(options)} is damaged.");

    public void Save(Options options)
    {
        Directory.CreateDirectory(Folder(options));
        Files.Sync(options.State);
        Files.Replace(FileOf(options), RawText.From($"{Scope}\n{Cutover}\n{(IsFounder ? "founder" : "member")}\n"));
    }

    /// <summary>The server must be stopped.</summary>
    public void End(Options options, string cutover)
    {
        // Patroni starts even a leader as a standby, and may not have promoted it yet.
        if (IsFounder && Cutover == cutover)
            File.Delete(Path.Join(options.Data, "standby.signal"));
        Files.DeleteFolder(Folder(options));
        Files.Sync(options.State);
    }

    private static string FileOf(Options options) => Path.Join(Folder(options), "membership");
}
