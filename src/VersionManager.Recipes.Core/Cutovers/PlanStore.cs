using System.Text.Json;
using System.Text.Json.Serialization;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Cutovers;

/// <summary>
/// Keeps the plans for one pair of servers in a temporary folder. A restart of the guest empties it, and aborts the cutover too.
/// </summary>
public sealed class PlanStore(string folder, Cutover cutover, int server)
{
    // A dry run has an id of its own, and no cleanup. So checks share one file, and only a pre-copy makes the cutover's.
    private string CheckedFile => Path.Join(folder, $"checked-{cutover.From}-{cutover.To}-{server}.json");

    private string StartedFile => Path.Join(folder, $"{cutover.Id}-{server}.json");

    /// <summary>The plan of this cutover; null if it has not passed a check.</summary>
    public CutoverPlan? Load() =>
        (Read(StartedFile) ?? Read(CheckedFile)) is { } saved && saved.Cutover == cutover.Id ? saved.Plan : null;

    /// <summary>The plan of the last check between these versions. Null after a pre-copy, whose history it would lack.</summary>
    public CutoverPlan? LoadLastChecked() => File.Exists(StartedFile) ? null : Read(CheckedFile)?.Plan;

    public void SaveChecked(CutoverPlan plan) => Write(File.Exists(StartedFile) ? StartedFile : CheckedFile, plan);

    public void SaveStarted(CutoverPlan plan) => Write(StartedFile, plan);

    public void ForgetChecked() => Files.Delete(CheckedFile);

    public void ForgetStarted() => Files.Delete(StartedFile);

    private static SavedPlan? Read(string file) =>
        Files.ReadOrEmpty(file) is [_, ..] text ? JsonSerializer.Deserialize(text, SavedPlanJson.Default.SavedPlan) : null;

    private void Write(string file, CutoverPlan plan)
    {
        Directory.CreateDirectory(folder);
        Files.Replace(file, JsonSerializer.Serialize(new(cutover.Id, plan), SavedPlanJson.Default.SavedPlan), isDurable: false);
    }
}

public sealed record SavedPlan(string Cutover, CutoverPlan Plan);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, UseStringEnumConverter = true)]
[JsonSerializable(typeof(SavedPlan))]
public sealed partial class SavedPlanJson : JsonSerializerContext;
