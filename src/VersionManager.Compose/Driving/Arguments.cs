using VersionManager.Contracts.Findings;

namespace VersionManager.Compose.Driving;

/// <summary>What vmcompose's <see cref="CommandLine"/> asks for.</summary>
internal sealed record Arguments(
    string Command,
    string? Service,
    string[] ComposeOptions,
    bool IsDryRun,
    bool IsConfirmed,
    bool PrintsJson,
    string? From,
    Consent Consent,
    TimeSpan MaxPause
);
