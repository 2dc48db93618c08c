using VersionManager.Contracts.Releases;

namespace VersionManager.Fleet.Releases;

/// <summary>A command of the release that runs a file.</summary>
/// <param name="Field">The command's field in <c>release.json</c>.</param>
/// <param name="ByShell">Whether a shell reads the file; otherwise the kernel executes it.</param>
internal sealed record ScriptUse(string Field, bool ByShell);

/// <summary>Finds the files that a release's start command, hooks and gateway program run.</summary>
internal static class ScriptUses
{
    /// <summary>The first use of each file, by its path in the tree.</summary>
    public static Dictionary<string, ScriptUse> Of(ReleaseManifest manifest)
    {
        var tree = new TreeIndex(manifest);
        Dictionary<string, ScriptUse> uses = [];
        foreach ((string field, IReadOnlyList<string>? command, string? workingFolder) in Commands(manifest))
        {
            if (command is not [var program, ..])
                continue;
            if (tree.Resolve(program) is { } executed)
                uses.TryAdd(executed, new ScriptUse(field, ByShell: false));
            if (ShellOperand(command) is not { } script)
                continue;
            if (tree.Resolve(script.StartsWith('/') ? script : $"{workingFolder ?? "."}/{script}") is { } read)
                uses.TryAdd(read, new ScriptUse(field, ByShell: true));
        }
        return uses;
    }

    /// <summary>The start command, hooks and gateway program, by their fields in <c>release.json</c>.</summary>
    public static IEnumerable<(string Field, IReadOnlyList<string>? Command, string? WorkingFolder)> Commands(
        ReleaseManifest manifest
    )
    {
        yield return ("start", manifest.Start, manifest.WorkingFolder);
        if (!manifest.IsWorkerOnly())
            yield return ("worker", manifest.Worker, manifest.WorkingFolder);
        foreach ((string name, IReadOnlyList<string>? command) in manifest.Hooks.ByName())
            yield return ("hooks." + name, command, manifest.WorkingFolder);
        yield return ("gateway.program", manifest.Gateway?.Program, null);
    }

    public static bool IsShell(string program) =>
        Path.GetFileName(program) is "sh" or "bash" or "dash" or "ash" or "ksh" or "zsh";

    /// <summary>The script in a command such as <c>/usr/bin/env bash -e run.sh</c>. The text after -c is not parsed.</summary>
    private static string? ShellOperand(IReadOnlyList<string> command)
    {
        string[] words = [.. command.SkipWhile(word => Path.GetFileName(word) is "env" or "busybox" || word.Contains('='))];
        if (words is not [var program, ..] || !IsShell(program))
            return null;
        for (int i = 1; i < words.Length; i++)
        {
            if (!words[i].StartsWith('-'))
                return words[i];
            if (words[i] is ['-', not '-', ..] && words[i].Contains('c'))
                return null;
            // As in -euo pipefail.
            if (words[i].EndsWith('o'))
                i++;
        }
        return null;
    }
}
