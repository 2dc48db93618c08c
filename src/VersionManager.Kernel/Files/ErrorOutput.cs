using System.Text.RegularExpressions;

namespace VersionManager.Kernel.Files;

/// <summary>Finds the cause in the output of a failed program. Runtimes print it above or between stack frames, so the last lines
/// seldom have it. Redact the output first: a shortened secret is no longer recognized.</summary>
internal sealed partial class ErrorOutput
{
    private const int LongestError = 300,
        LongestTail = 600,
        ShownLines = 3;

    // A program that prints this many ordinary lines after an error has survived it.
    private const int MostLinesAfter = 40;

    private readonly List<string> _errors = [],
        _after = [];
    private readonly string[] _lines;
    private string _location = "";
    private bool _awaitsStack,
        _hasStack;

    private ErrorOutput(string output)
    {
        _lines = [.. Decoration().Replace(output, "").Split('\n').Select(line => line.TrimEnd()).Where(line => line.Length > 0)];
        bool isInPythonFrame = false;
        foreach ((int index, string line) in _lines.Index())
        {
            bool isSource = isInPythonFrame
                ? line.StartsWith("    ", StringComparison.Ordinal)
                : _lines.ElementAtOrDefault(index + 1)?.Trim(' ', '\t', '^') is "" && !Location().IsMatch(line);
            if (isSource || Filler().IsMatch(line))
                continue;
            Read(line, isInPythonFrame);
            isInPythonFrame = line.StartsWith("  File \"", StringComparison.Ordinal);
        }
    }

    /// <summary>A sentence with the last error, or else with the last lines; empty if there is no output.</summary>
    public static string Describe(string output)
    {
        var parsed = new ErrorOutput(output);
        string tail = Tail(parsed._lines.TakeLast(ShownLines));
        if (parsed._errors.Exists(error => parsed._hasStack || !tail.Contains(error, StringComparison.Ordinal)))
            return "Its last error: " + parsed.Summarize();
        return tail.Length == 0 ? "" : "Its last output: " + tail;
    }

    /// <summary>The last error and its context on one line; null unless there is a stack trace near the end.</summary>
    public static string? FindCause(string output) =>
        new ErrorOutput(output) is { _hasStack: true, _errors.Count: > 0 } parsed ? parsed.Summarize() : null;

    private void Read(string line, bool followsPythonFrame)
    {
        if (Location().IsMatch(line))
            _location = line.Trim();
        else if (Frame().IsMatch(line))
            ReadFrame();
        else if (followsPythonFrame || ErrorName().IsMatch(line))
            AddError(line.Trim());
        // Node.js indents an error's properties below its stack.
        else if (_errors.Count == 0 || _awaitsStack || _after.Count > 0 || line[0] != ' ')
            _after.Add(line.Trim());
        _hasStack |= followsPythonFrame;
        if (_after.Count > MostLinesAfter)
        {
            _errors.Clear();
            _hasStack = _awaitsStack = false;
        }
    }

    private void ReadFrame()
    {
        // The lines above a stack are the rest of a message, or end with an error that has an unusual name.
        if (_awaitsStack)
            _errors[^1] = string.Join(' ', _after.Prepend(_errors[^1]));
        else if (_after is [.., string last])
            AddError(last);
        _after.Clear();
        (_hasStack, _awaitsStack) = (true, false);
    }

    private void AddError(string line)
    {
        // A line of a JSON log can have the error far from its start.
        if (ErrorName().Match(line).Index is > LongestError / 2 and int name)
            line = line[(line.LastIndexOfAny([' ', '"'], name) + 1)..];
        line = Prefix().Replace(line, "");
        bool needsLocation = _location.Length > 0 && line.Split(':')[0] is "SyntaxError" or "IndentationError" or "TabError";
        _errors.Add(needsLocation ? $"{line} ({_location})" : line);
        _after.Clear();
        (_location, _awaitsStack) = ("", true);
    }

    // The last error comes first, because events and rollout records keep only the start of a reason.
    private string Summarize()
    {
        string[] earlier = [.. _errors.Except([_errors[^1]]).TakeLast(ShownLines).Select(Shorten)];
        string after = Tail(_after.Where((_, index) => index < ShownLines || index >= _after.Count - ShownLines));
        return Shorten(_errors[^1])
            + (after.Length == 0 ? "" : $" | {after}")
            + (earlier.Length == 0 ? "" : $" | Before that: {string.Join(" | ", earlier)}");
    }

    private static string Shorten(string error) =>
        error.Length <= LongestError ? error : string.Concat(error.EnumerateRunes().Take(LongestError)) + "...";

    private static string Tail(IEnumerable<string> lines) =>
        string.Concat(string.Join(" | ", lines.Select(line => line.Trim())).EnumerateRunes().TakeLast(LongestTail));

    // Colours, the margin of Python's exception groups, and the agent's lines, which are reported elsewhere.
    [GeneratedRegex(@"\e\[[0-9;]*m|^ +[|+] |^vmproxy init:.*", RegexOptions.Multiline)]
    private static partial Regex Decoration();

    [GeneratedRegex(
        @"^[-+^}\],\s]+$|^\s*(\.\.\. \d+ |--- End of |\+[-+]{3}|\[Previous line |Node\.js v\d|Emitted 'error' event)"
            + @"|Traceback \(most recent call last\):$|^(The above exception|During handling of the above)"
    )]
    private static partial Regex Filler();

    [GeneratedRegex(@"^  File ""|^(file://)?/\S+:\d+$")]
    private static partial Regex Location();

    [GeneratedRegex(@"^\s+at \S|^\(Use `node --trace-uncaught")]
    private static partial Regex Frame();

    [GeneratedRegex(
        @"(Error|Exception)( \[\w+\]| \([-\w, ]{1,30}\))?:|\wException$|\.java:\d+: error:"
            + @"|^(Unhandled exception\.|Exception in thread ""|Caused by: |FATAL ERROR: |Stack overflow|You must install )"
    )]
    private static partial Regex ErrorName();

    [GeneratedRegex(@"^(Unhandled exception\.|Exception in thread ""[^""]*""|Caused by:|--->|\[cause\]:) ")]
    private static partial Regex Prefix();
}
