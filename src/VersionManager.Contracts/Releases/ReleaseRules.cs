using System.Globalization;
using System.Text;

namespace VersionManager.Contracts.Releases;

/// <summary>
/// The rules for each field of a release. A rule returns null for a valid value, otherwise a message that says what is wrong and
/// what to write. The module checks by them before it sends, the daemon before it accepts.
/// </summary>
public static class ReleaseRules
{
    /// <summary>The longest label, in characters.</summary>
    public const int MaximalLabelLength = 128;

    /// <summary>The longest name of an application or a user.</summary>
    public const int MaximalNameLength = 32;

    /// <summary>The longest path of a file in a tree, in characters.</summary>
    public const int MaximalPathLength = 1024;

    /// <summary>The smallest memory that a User-mode Linux guest boots with, in bytes.</summary>
    public const long MinimalUmlMemory = 48L << 20;

    /// <summary>The smallest memory limit of any guest, in bytes.</summary>
    public const long MinimalMemory = 8L << 20;

    /// <summary>Folders of the guest that a release may not cover with its tree or its state.</summary>
    private static readonly string[] ReservedFolders = ["/proc", "/sys", "/dev", "/run/vmproxy", "/var/lib/vmproxy"];

    /// <summary>A name: lower-case letters, digits and hyphens, beginning with a letter, at most 32 characters.</summary>
    public static string? Application(string value) =>
        value.Length is > 0 and <= MaximalNameLength && value[0] is >= 'a' and <= 'z' && value.All(IsNameCharacter)
            ? null
            : $"'{Shorten(value)}' is not an application's name. Write lower-case letters, digits and hyphens, beginning with a letter, "
                + $"at most {MaximalNameLength} characters, such as \"source-router\".";

    /// <summary>Reads a version of two to four components in its shortest form, with an optional leading <c>v</c>.</summary>
    public static string? Version(string text, out Version? version)
    {
        if (
            VersionText.TryParse(text, out version)
            && VersionCode.Fits(version)
            && version.ToString() == VersionText.WithoutPrefix(text)
        )
            return null;
        version = null;
        return NotAVersion(text);
    }

    /// <summary>The error message for text that is not a version.</summary>
    public static string NotAVersion(string text) =>
        $"'{TerminalText.EscapeLine(Shorten(text))}' is not a version. "
        + $"Write two to four numbers from 0 to {VersionCode.MaximalComponent} "
        + "with dots between and no leading zeros, such as \"1.0\" or \"v2.3.1\". A pre-release name or a commit hash "
        + "belongs in the release's label: New-AppRelease -Label, or \"label\" in release.json.";

    /// <summary>A label: one line of free text.</summary>
    public static string? Label(string value) =>
        value.EnumerateRunes().Count() is > 0 and <= MaximalLabelLength && !TerminalText.HasControls(value)
            ? null
            : $"'{Shorten(value)}' is not a label. Write one line of 1 to {MaximalLabelLength} characters without control "
                + "characters, such as \"1.2.3-rc1\".";

    /// <summary>A predecessor, which must be lower than the version.</summary>
    public static string? Predecessor(Version predecessor, Version version) =>
        predecessor < version
            ? null
            : $"{predecessor} is not lower than the version, {version}. Write the version that this one replaces.";

    /// <summary>A command line: the program, then its arguments.</summary>
    public static string? Command(IReadOnlyList<string> arguments)
    {
        if (arguments.Count == 0 || arguments[0].Length == 0)
            return "is empty. Write the program and its arguments, such as [\"bin/server\", \"--port\", \"7000\"].";
        return arguments.Any(HasNul) ? "has a NUL character, which no command line can carry. Remove it." : null;
    }

    /// <summary>A user of the guest, and optionally a group after a colon: each a name or a number.</summary>
    public static string? User(string value) =>
        value.Split(':') is { Length: <= 2 } parts && parts.All(IsAccount)
            ? null
            : $"'{Shorten(value)}' is not a user name or id. Write one such as \"www-data\", \"1000\" or \"1000:1000\".";

    /// <summary>Whether a user is a lower-case name without a group, which daemons of every release accept.</summary>
    public static bool IsPlainUser(string value) =>
        value.Length is > 0 and <= MaximalNameLength
        && value[0] is (>= 'a' and <= 'z') or '_'
        && value.All(c => IsNameCharacter(c) || c == '_');

    /// <summary>Whether a variable's name is valid in a shell, which daemons of every release accept.</summary>
    public static bool IsShellName(string name) =>
        name.Length > 0 && !char.IsDigit(name[0]) && name.All(c => char.IsAsciiLetterOrDigit(c) || c == '_');

    /// <summary>The name of an environment variable.</summary>
    public static string? EnvironmentName(string name)
    {
        if (name.Length == 0 || name.Contains('=') || HasControl(name))
            return $"'{Shorten(name)}' is not the name of an environment variable. Write it without '=' or control characters.";
        return name.StartsWith("VM_", StringComparison.Ordinal)
            ? $"'{Shorten(name)}' is reserved: names that begin with VM_ are the daemon's. Choose another name."
            : null;
    }

    /// <summary>The value of an environment variable.</summary>
    public static string? EnvironmentValue(string value) =>
        HasNul(value) ? "has a NUL character, which no environment variable can carry. Remove it." : null;

    /// <summary>An absolute folder of the guest, in its shortest form, that a release may cover.</summary>
    public static string? Folder(string value)
    {
        if (AbsoluteFolder(value) is { } fault)
            return fault;
        foreach (string reserved in ReservedFolders)
        {
            if (Covers(reserved, value) || Covers(value, reserved))
                return $"'{Shorten(value)}' would cover {reserved}, which the guest needs for itself. Choose another folder, such as \"/srv/app\".";
        }
        return null;
    }

    /// <summary>A folder of the guest in which the application may begin.</summary>
    public static string? WorkingFolder(string value) => value == "/" ? null : AbsoluteFolder(value);

    /// <summary>Whether <paramref name="outer"/> is <paramref name="inner"/> or one of the folders above it.</summary>
    public static bool Covers(string outer, string inner) =>
        inner.StartsWith(outer, StringComparison.Ordinal) && (inner.Length == outer.Length || inner[outer.Length] == '/');

    /// <summary>A managed port that an application may own.</summary>
    public static string? Port(string text, out ManagedPort port) => WrittenPort(text, out port) ?? Port(port);

    /// <summary>A port at which an application may reach other programs of its node.</summary>
    /// <param name="text">The port.</param>
    /// <param name="own">The application's managed ports.</param>
    public static string? HostPort(string text, IReadOnlyList<string> own)
    {
        if (WrittenPort(text, out ManagedPort port) is { } fault)
            return fault;
        if (own.Contains(text))
            return $"{port} is one of the application's own ports, where it reaches itself. List it in 'ports' or in 'hostPorts'.";
        return
            port.Port
                is WellKnown.OverlayPort
                    or WellKnown.GuestApiPort
                    or WellKnown.InterceptPort
                    or >= WellKnown.FirstVersionPort
            ? Port(port)
            : null;
    }

    /// <summary>A managed port that an application may own.</summary>
    public static string? Port(ManagedPort port) =>
        port.Port switch
        {
            < 1 or > 65535 => $"{port} is not a port. Write a number from 1 to 65535.",
            22 => $"{port} is how operators reach the node by SSH. Choose another.",
            WellKnown.OverlayPort => $"{port} is the daemons' own port. Choose another.",
            WellKnown.GuestApiPort => $"{port} is the port of the guest API. Choose another.",
            WellKnown.InterceptPort => $"{port} is where guests' flows are diverted to. Choose another.",
            >= WellKnown.FirstVersionPort and <= WellKnown.LastVersionPort =>
                $"{port} is one of the version ports, by which nodes tell versions apart. Choose one below {WellKnown.FirstVersionPort}.",
            > WellKnown.LastVersionPort =>
                $"{port} is a source port of translated flows. Choose one below {WellKnown.FirstVersionPort}.",
            _ => null,
        };

    private static string? WrittenPort(string text, out ManagedPort port) =>
        ManagedPort.TryParse(text, out port) && port.ToString() == text
            ? null
            : $"'{Shorten(text)}' is not a port. Write tcp/PORT or udp/PORT with PORT from 1 to 65535, such as \"tcp/7000\".";

    /// <summary>A memory limit, such as <c>256M</c>, in bytes.</summary>
    public static string? Memory(string text, Isolation isolation, out long bytes)
    {
        bytes = 0;
        char unit = text.Length > 1 ? text[text.Length - 1] : ' ';
        int shift = unit switch
        {
            'M' => 20,
            'G' => 30,
            _ => 0,
        };
        string digits = text.TrimEnd(unit);
        if (
            shift == 0
            || text[0] == '0'
            || digits.Length != text.Length - 1
            || !int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out int number)
        )
            return $"'{Shorten(text)}' is not an amount of memory. Write a whole number and M or G, such as \"256M\".";
        bytes = (long)number << shift;
        long least = isolation == Isolation.Uml ? MinimalUmlMemory : MinimalMemory;
        return bytes < least
            ? $"{text} is too little for a guest with isolation {isolation.ToString().ToLowerInvariant()}. Write {least >> 20}M or more."
            : null;
    }

    /// <summary>The path of a file in a tree: relative, in its shortest form.</summary>
    public static string? FilePath(string value) =>
        value.Length > MaximalPathLength || value.Split('/').Any(name => Encoding.UTF8.GetByteCount(name) > 255)
            ? $"'{Shorten(value)}' is too long. Write at most {MaximalPathLength} characters, and 255 bytes for each name."
        : !HasControl(value) && value.Split('/').All(IsSegment) ? null
        : $"'{Shorten(value)}' is not a path in the tree. Write it relative to the tree's root, with '/' between folders and no "
            + "'.', '..' or control characters, such as \"bin/server\".";

    /// <summary>A file's permissions in octal.</summary>
    public static string? FileMode(string value) =>
        value.Length == 4 && value[0] == '0' && value.All(c => c is >= '0' and <= '7')
            ? null
            : $"'{Shorten(value)}' is not a file's mode. Write four octal digits, the first of them 0, such as \"0755\" or \"0644\".";

    /// <summary>A file's SHA-256 in lower-case hexadecimal.</summary>
    public static string? Sha256(string value) =>
        value.Length == 64 && value.All(c => c is (>= '0' and <= '9') or (>= 'a' and <= 'f'))
            ? null
            : $"'{Shorten(value)}' is not a SHA-256. Write its 64 lower-case hexadecimal digits, as sha256sum prints them.";

    /// <summary>A file's size in bytes.</summary>
    public static string? FileSize(long value) =>
        value >= 0
            ? null
            : $"{value.ToString(CultureInfo.InvariantCulture)} is not a size. Write the file's length in bytes, 0 or more.";

    private static string? AbsoluteFolder(string value) =>
        value.Length >= 2
        && value[0] == '/'
        && value.Length <= MaximalPathLength
        && !HasControl(value)
        && value[1..].Split('/').All(IsSegment)
            ? null
            : $"'{Shorten(value)}' is not an absolute folder. Write it from the root, with no '.', '..', '//' or '/' at its end, such as \"/srv/app\".";

    private static bool IsAccount(string name) =>
        name.Length is > 0 and <= MaximalNameLength
        && name[0] != '-'
        && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '.' or '-');

    private static bool IsNameCharacter(char c) => c is (>= 'a' and <= 'z') or (>= '0' and <= '9') or '-';

    private static bool IsSegment(string segment) => segment.Length is > 0 and <= 255 && segment != "." && segment != "..";

    private static bool HasNul(string text) => text.Any(c => c == '\0');

    private static bool HasControl(string text) => text.Any(char.IsControl);

    internal static string Shorten(string text) => text.Length <= 80 ? text : text.Remove(77) + "...";
}
