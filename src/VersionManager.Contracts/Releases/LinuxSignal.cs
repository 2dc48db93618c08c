using System.Globalization;

namespace VersionManager.Contracts.Releases;

/// <summary>Signal names as container images and <c>release.json</c> write them.</summary>
public static class LinuxSignal
{
    /// <summary>SIGTERM, the default stop signal.</summary>
    public const int Terminate = 15;

    private const int FirstRealTime = 34,
        Last = 64;

    // In the order of their numbers, from 1.
    private static readonly string[] Names = (
        "HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT "
        + "CHLD CONT STOP TSTP TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS"
    ).Split(' ');

    /// <summary>The number of <c>SIGQUIT</c>, <c>quit</c>, <c>3</c> or <c>SIGRTMIN+3</c>; null for an unknown signal.</summary>
    public static int? Parse(string text)
    {
        string name = text.ToUpperInvariant();
        if (name.StartsWith("SIG", StringComparison.Ordinal))
            name = name[3..];
        int? number = name switch
        {
            "RTMIN" => FirstRealTime,
            "RTMAX" => Last,
            _ when name.Split('+') is ["RTMIN", var offset] => FirstRealTime + Number(offset),
            _ when name.Split('-') is ["RTMAX", var offset] && Last - Number(offset) is >= FirstRealTime and var signal => signal,
            _ => Number(text) ?? Array.IndexOf(Names, name) + 1,
        };
        return number is >= 1 and <= Last ? number : null;
    }

    private static int? Number(string text) =>
        byte.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out byte number) ? number : null;
}
