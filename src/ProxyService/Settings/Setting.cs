namespace VersionManager.ProxyService.Settings;

/// <summary>One environment variable of one application.</summary>
internal sealed record Setting(string Application, string Name, string Value, bool IsSecret, DateTimeOffset Changed)
{
    /// <summary>Omits the value.</summary>
    public override string ToString() => $"{Name} of {Application}";
}
