using System.Text.RegularExpressions;

namespace VersionManager.ProxyService.Handovers;

/// <summary>What a directive of a unit means for a handover.</summary>
internal enum DirectiveKind
{
    /// <summary>Any that is not listed, so that none vanishes silently.</summary>
    Other,

    /// <summary>The release or the new unit has its own, or it does not affect the process.</summary>
    Replaced,

    /// <summary>A limit, priority or filter. It suits any version of the program, and holds no secret.</summary>
    Resource,
    Sandbox,
    Environment,
}

/// <summary>An assignment in a unit's file or drop-in (systemd.syntax(7)).</summary>
/// <remarks><c>systemctl show</c> does not tell what a unit sets from the host's defaults.</remarks>
internal sealed partial record UnitDirective(string File, string Section, string Name, string Value)
{
    public DirectiveKind Kind =>
        ReplacedName().IsMatch(Name) ? DirectiveKind.Replaced
        : SandboxName().IsMatch(Name) ? DirectiveKind.Sandbox
        : ResourceName().IsMatch(Name) ? DirectiveKind.Resource
        : Name is "Environment" or "EnvironmentFile" ? DirectiveKind.Environment
        : DirectiveKind.Other;

    /// <summary>Whether earlier assignments to its name stay in effect.</summary>
    public bool AddsToList => Name is "IPAddressAllow" or "IPAddressDeny" or "SupplementaryGroups" && Value != "";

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
