namespace VersionManager.Fleet;

/// <summary>A check that a release passed, or one problem that it found: the output of <c>Test-AppRelease</c>.</summary>
/// <param name="Path">The release folder.</param>
/// <param name="Check">Manifest, Files, Content, Scripts or Signature.</param>
/// <param name="Passed">Whether the check found no problem.</param>
/// <param name="Required">False for a warning, which does not fail the release.</param>
/// <param name="Detail">What was checked, or the file, the cause and what to do.</param>
public sealed record ReleaseCheck(string Path, string Check, bool Passed, bool Required, string Detail);
