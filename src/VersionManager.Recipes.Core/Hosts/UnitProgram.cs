using System.Text.RegularExpressions;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Hosts;

/// <summary>The program that a unit starts, and the drop-in that makes it start another version's instead.</summary>
/// <param name="Text">The unit's file and its other drop-ins.</param>
/// <param name="Names">The file names that the server's program can have.</param>
public sealed partial record UnitProgram(string Text, string[] Names)
{
    private const string DropIn = "zz-program.conf";

    // ProtectHome and PrivateTmp hide these from a service.
    private static readonly string[] Hidden = ["/home", "/root", "/tmp", "/var/tmp"];

    /// <summary>The path in the unit's own command; null if that runs a wrapper script, or names several.</summary>
    public string? Own => Paths is [var only] ? only.Value : null;

    private string Command => Last("ExecStart");

    private Match[] Paths => [.. PathInCommand().Matches(Command).Where(path => Names.Contains(Path.GetFileName(path.Value)))];

    public static string FileOf(string unit) => $"{Systemd.FileOf(unit)}.d/{DropIn}";

    public static UnitProgram Observe(string unit, params string[] names) => Read(unit, names, except: DropIn);

    /// <summary>What the unit's next start runs, also after an earlier upgrade; null if that is unknown.</summary>
    public static string? FindNext(string unit, string[] names) => Read(unit, names, except: null).Own;

    /// <summary>A directive of the unit without the daemon's drop-ins, which make it stand for a guest; empty for none.</summary>
    public static string ReadDirective(string unit, string name) => Read(unit, [], except: null).Last(name);

    private static UnitProgram Read(string unit, string[] names, string? except)
    {
        IEnumerable<string> texts =
            from file in Systemd.FilesOf(unit)
            where Path.GetFileName(file) != except
            select Identity.AsRoot(() => HostFiles.ReadOrEmpty(file));
        return new(RawText.Decode(string.Join('\n', texts)), names);
    }

    public bool CanRun(string program) => Own is not null && (program == Own || !Hidden.Any(program.IsBelow));

    /// <summary>Whether the unit waits for a message that a program does not send.</summary>
    public bool LosesNotification(bool notifies) => !notifies && Last("Type") == "notify";

    /// <summary>The drop-in's lines. The unit's variables and specifiers keep their meaning.</summary>
    /// <param name="program">A plain path.</param>
    /// <param name="arguments">Follow the unit's own, unless it has them.</param>
    /// <param name="notifies">Whether the program tells systemd when it is ready.</param>
    public IEnumerable<string> Override(string program, string[] arguments, bool notifies)
    {
        (Match own, string command) = (Paths[0], Command);
        (string before, string after) = (command[..own.Index], command[(own.Index + own.Length)..]);
        string added = string.Concat(arguments.Except(after.Split(' ')).Select(word => $" {word}"));
        // Debian's MariaDB is started by the last command of a quoted script.
        bool isInScript = after is [.., '"' or '\''] && before.Count(c => c == after[^1]) % 2 == 1;
        yield return $"# A database upgrade has replaced {own.Value}. The data is now in the format of the program below.";
        yield return "[Service]";
        yield return "ExecStart=";
        yield return $"ExecStart={before}{program}{after.Insert(after.Length - (isInScript ? 1 : 0), added)}";
        if (LosesNotification(notifies))
            yield return "Type=exec";
        string? prefix = Path.GetDirectoryName(Path.GetDirectoryName(program));
        if (Last("NoExecPaths") != "")
            yield return $"ExecPaths={program} -{Path.Join(prefix, "lib")} -{Path.Join(prefix, "lib64")}";
    }

    private string Last(string name) =>
        Continuation()
            .Replace(Comment().Replace(Text, ""), " ")
            .Split('\n')
            .Select(line => line.Split('=', 2, StringSplitOptions.TrimEntries))
            .LastOrDefault(pair => pair.Length == 2 && pair[0] == name)
            ?[1].Replace('\t', ' ')
        ?? "";

    [GeneratedRegex(@"(?<=^[-@:+!]*|[ ""'])/[A-Za-z0-9_./+-]+(?= |$|[""'])")]
    private static partial Regex PathInCommand();

    [GeneratedRegex(@"^[ \t]*[#;].*\n?", RegexOptions.Multiline)]
    private static partial Regex Comment();

    [GeneratedRegex(@"\\\r?\n")]
    private static partial Regex Continuation();
}

/// <summary>Makes an imported unit start a program. Its own one needs no drop-in.</summary>
/// <param name="Unit">The unit.</param>
/// <param name="Names">The file names that the server's program can have.</param>
/// <param name="Program">The exported version's program.</param>
/// <param name="Imported">The imported version's, which an undo restores.</param>
/// <param name="NotifySymbol">A text that only builds with support for systemd contain.</param>
public sealed record SetUnitProgram(string Unit, string[] Names, string Program, string Imported, string NotifySymbol) : Step
{
    /// <summary>What a program other than the unit's own needs after the unit's arguments.</summary>
    public Func<string, string[]> Arguments { get; init; } = _ => [];

    public override string? Description
    {
        get
        {
            var unit = UnitProgram.Observe(Unit, Names);
            if (IsOwn(unit, Program))
                return null;
            string text = $"{UnitProgram.FileOf(Unit)} makes the unit run {Program}, which no package of the unit updates.";
            return unit.LosesNotification(Notifies(Program))
                ? $"{text} That build does not tell systemd when it is ready, so later units do not wait for it."
                : text;
        }
    }

    public override IEnumerable<Finding> Check() => HostRules.Plain(Program).Concat(Host.CheckProgram(Program));

    public override void Apply() => Set(Program);

    public override void Undo() => Set(Imported);

    private static bool IsOwn(UnitProgram unit, string program) => unit.Own is null || HostFiles.IsSame(unit.Own, program);

    private bool Notifies(string program) => Host.Command("grep", "-qF", NotifySymbol, program).TryText() is not null;

    private void Set(string program)
    {
        var unit = UnitProgram.Observe(Unit, Names);
        var file = new InstallUnit(UnitProgram.FileOf(Unit), () => unit.Override(program, Arguments(program), Notifies(program)));
        if (IsOwn(unit, program))
        {
            file.Undo();
            return;
        }
        HostRules.Plain([program]).Require();
        file.Apply();
    }
}
