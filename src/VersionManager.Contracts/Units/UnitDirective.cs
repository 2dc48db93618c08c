using System.Text.RegularExpressions;

namespace VersionManager.Contracts.Units;

/// <summary>What a directive of a unit means for a handover.</summary>
public enum DirectiveKind
{
    /// <summary>Any that is not listed, so that none vanishes silently.</summary>
    Other,

    /// <summary>The release or the new unit has its own, or it does not affect the process.</summary>
    Replaced,

    /// <summary>A limit, priority or filter. It suits any version of the program, and holds no secret.</summary>
    Resource,

    /// <summary>Isolation that a guest keeps, or replaces with its own.</summary>
    Sandbox,

    /// <summary>A restriction, or another view of the files, that no guest has.</summary>
    Restriction,

    /// <summary>A command that runs beside the server's start or stop.</summary>
    Command,

    /// <summary>Variables.</summary>
    Environment,
}

/// <summary>An assignment in a unit's file or drop-in (systemd.syntax(7)).</summary>
/// <remarks><c>systemctl show</c> does not tell what a unit sets from the host's defaults.</remarks>
public sealed partial record UnitDirective(string File, string Section, string Name, string Value)
{
    /// <summary>What it means for a handover.</summary>
    public DirectiveKind Kind =>
        ReplacedName().IsMatch(Name) ? DirectiveKind.Replaced
        : RestrictionName().IsMatch(Name) ? DirectiveKind.Restriction
        : Name is "ExecCondition" or "ExecStartPre" or "ExecStartPost" or "ExecStopPost" ? DirectiveKind.Command
        : SandboxName().IsMatch(Name) ? DirectiveKind.Sandbox
        : ResourceName().IsMatch(Name) ? DirectiveKind.Resource
        : Name is "Environment" or "EnvironmentFile" ? DirectiveKind.Environment
        : DirectiveKind.Other;

    /// <summary>Whether earlier assignments to its name stay in effect.</summary>
    public bool AddsToList => ListName().IsMatch(Name) && Value != "";

    /// <summary>Whether a package has installed its file. A recipe knows what such a unit does.</summary>
    public bool IsPackaged => File.Split('/') is ["", "lib", ..] or ["", "usr", "lib", ..];

    /// <summary>Reads the text of a file.</summary>
    public static IEnumerable<UnitDirective> Parse(string file, string text)
    {
        string section = "",
            pending = "";
        // Comments may stand between continued lines. The empty line ends one that is continued at the end of the file.
        foreach (
            string line in text.Split('\n').Select(line => line.Trim()).Where(line => line is not ['#' or ';', ..]).Append("")
        )
        {
            pending += line;
            if ((line.Length - line.TrimEnd('\\').Length) % 2 == 1)
            {
                pending = pending[..^1] + " ";
                continue;
            }
            if (pending is ['[', .. var name, ']'])
                section = name;
            else if (
                pending.Split('=', 2, StringSplitOptions.TrimEntries) is [[_, ..] key, var value]
                && key.All(char.IsAsciiLetterOrDigit)
            )
                yield return new(file, section, key, value);
            pending = "";
        }
    }

    /// <summary>The last assignment to each name, unless it is an empty one that restores the default.</summary>
    public static IEnumerable<UnitDirective> InEffect(IEnumerable<UnitDirective> all) =>
        all.GroupBy(directive => directive.Name)
            .Select(same => same.Last())
            .Where(last => last.Value != "" || last.Name == "CapabilityBoundingSet");

    /// <summary>The assignments after the last empty one to their name.</summary>
    public static IEnumerable<UnitDirective> Assigned(IEnumerable<UnitDirective> all) =>
        all.GroupBy(directive => directive.Name).SelectMany(same => same.Reverse().TakeWhile(each => each.Value != "").Reverse());

    [GeneratedRegex("^(IPAddress.*|SupplementaryGroups|Environment.*|Exec.*|.*Paths|.*Directories)$")]
    private static partial Regex ListName();

    [GeneratedRegex(
        "^(Root(Directory|Image)|TemporaryFileSystem|Bind(ReadOnly)?Paths|MountImages|NetworkNamespacePath|SocketBindDeny|NFTSet"
            + "|Restrict(NetworkInterfaces|FileSystems)|IP(In|E)gressFilterPath|BPFProgram|AppArmorProfile|SELinuxContext"
            + "|SmackProcessLabel)$"
    )]
    private static partial Regex RestrictionName();

    [GeneratedRegex(
        "^(Description|Documentation|Type|ExecStart|ExecReload|User|Group|PIDFile|GuessMainPID|NotifyAccess|KillMode"
            + "|RemainAfterExit|PermissionsStartOnly|SuccessExitStatus|(Restart|Timeout|StartLimit|Syslog).*|.*Accounting)$"
    )]
    private static partial Regex ReplacedName();

    [GeneratedRegex(
        "^(Protect|Private|Restrict|SystemCall|CapabilityBoundingSet|NoNewPrivileges|LockPersonality|MemoryDenyWriteExecute"
            + "|RemoveIPC|ProcSubset|Device|(ReadWrite|ReadOnly|Inaccessible|NoExec|Exec)(Paths|Directories))"
    )]
    private static partial Regex SandboxName();

    [GeneratedRegex(
        "^(Limit|Tasks|Memory|CPU|IO|BlockIO|NUMA|Allowed|Startup|OOM|Nice|UMask|Slice|SupplementaryGroups|IPAddress)"
    )]
    private static partial Regex ResourceName();
}
