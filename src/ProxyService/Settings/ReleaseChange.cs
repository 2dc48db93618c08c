using VersionManager.Contracts.Control;

namespace VersionManager.ProxyService.Settings;

/// <summary>The settings that a release's deployment changed. Older versions keep the previous values.</summary>
/// <param name="Release">The release's version.</param>
/// <param name="Names">The names that it added, replaced or removed.</param>
/// <param name="Before">Those of them that were set before. A secret is here only if the deployment removed it.</param>
internal sealed record ReleaseChange(Version Release, IReadOnlyList<string> Names, IReadOnlyList<Setting> Before)
{
    public ReleaseChange Without(IReadOnlyList<string> names) =>
        new(Release, [.. Names.Except(names)], [.. Before.Where(setting => !names.Contains(setting.Name))]);

    public IReadOnlyList<Setting> Undo(IReadOnlyList<Setting> settings) =>
        [.. settings.Where(setting => !Names.Contains(setting.Name)), .. Before];

    /// <summary>The change without its secrets.</summary>
    public ReplacedSettings Describe() =>
        new(
            Release,
            Before.Where(setting => !setting.IsSecret).ToDictionary(setting => setting.Name, setting => setting.Value),
            [.. Names.Except(Before.Select(setting => setting.Name))]
        );
}
