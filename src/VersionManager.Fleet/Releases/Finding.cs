namespace VersionManager.Fleet.Releases;

/// <summary>A problem in a release folder.</summary>
/// <param name="IsError">Whether the release is unusable; otherwise it is a warning.</param>
/// <param name="Message">The file, the cause and what to do.</param>
internal sealed record Finding(bool IsError, string Message)
{
    public static Finding Error(string message) => new(IsError: true, message);

    public static Finding Warning(string message) => new(IsError: false, message);

    /// <summary>The first few messages, and the number of the others. A dependency folder can have thousands.</summary>
    public static IEnumerable<string> Summarize(IEnumerable<Finding> findings)
    {
        const int shown = 10;
        string[] all = [.. findings.Select(finding => finding.Message)];
        return all.Length <= shown ? all : [.. all[..shown], $"There are {all.Length - shown} more. Test-AppRelease lists them."];
    }
}
