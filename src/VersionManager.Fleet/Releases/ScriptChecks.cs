using VersionManager.Contracts.Releases;

namespace VersionManager.Fleet.Releases;

/// <summary>Finds scripts that would fail on a node with "No such file or directory" or "Exec format error".</summary>
internal static class ScriptChecks
{
    /// <summary>Errors for scripts that the release runs, and warnings for the others.</summary>
    /// <param name="folder">The release folder.</param>
    /// <param name="manifest">The release; null if it is unknown which scripts run.</param>
    /// <param name="files">The paths in the tree to check.</param>
    /// <param name="cancellation">Cancels the check.</param>
    public static IEnumerable<Finding> Find(
        string folder,
        ReleaseManifest? manifest,
        IEnumerable<string> files,
        CancellationToken cancellation
    )
    {
        Dictionary<string, ScriptUse> uses = manifest is null ? [] : ScriptUses.Of(manifest);
        foreach (string path in files)
        {
            cancellation.ThrowIfCancellationRequested();
            if (new FileInfo(Path.Combine(folder, path)) is not { LinkTarget: null, Exists: true, Length: > 0 } file)
                continue;
            var head = ScriptHead.Read(file.FullName);
            ScriptUse? use = uses.GetValueOrDefault(path);
            if (Format(path, head, use) is { } finding)
                yield return finding;
            if (
                use is { ByShell: false }
                && head.Interpreter is [var program, ..]
                && ContentChecks.IsBuildPath(folder, manifest!, program)
            )
            {
                yield return Finding.Warning(
                    $"'{path}' names its interpreter by a path on this machine, '{program}'. "
                        + $"In {use.Field}, put '{Path.GetRelativePath(folder, program)}' before the script."
                );
            }
        }
    }

    private static Finding? Format(string path, ScriptHead head, ScriptUse? use)
    {
        bool isShell =
            use is { ByShell: true }
            || (head.HasShebang ? head.Interpreter.Any(ScriptUses.IsShell) : Path.GetExtension(path) is ".sh" or ".bash");
        if (!isShell && !head.HasShebang && use is null)
            return null;
        int? line = head.FirstCarriageReturnLine;
        // Other interpreters accept CRLF, so only the kernel's reading of the #! line matters.
        bool hasBadLine = isShell ? line is not null : line == 1 && head.HasShebang && !ToleratesCarriageReturn(head.Interpreter);
        List<string> causes = head.EncodingFault is null ? [] : [head.EncodingFault];
        if (hasBadLine)
            causes.Add(head.Text.Contains('\n') ? $"has Windows line endings (CRLF, line {line})" : "has CR line endings");
        if (causes.Count == 0)
            return null;
        string problem = $"'{path}' {string.Join(" and ", causes)}";
        const string remedy = "Save it as UTF-8 without a BOM and with LF line endings.";
        // Further down, CRLF may be intended, as in a here-document with an HTTP request.
        return use is not null && (head.EncodingFault is not null || line <= 2)
            ? Finding.Error($"{problem}, so Linux cannot run it for {use.Field}. {remedy}")
            : Finding.Warning($"{problem}, and may fail if it is run. {remedy}");
    }

    // The carriage return ends up in an argument, which these programs split at white space.
    private static bool ToleratesCarriageReturn(string[] interpreter) =>
        interpreter is [var program, var option, ..]
        && (Path.GetFileName(program), option) is ("perl" or "ruby", _) or ("env", "-S");
}
