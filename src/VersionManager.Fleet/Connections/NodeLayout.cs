using System.Runtime.CompilerServices;
using VersionManager.Contracts;
using VersionManager.Contracts.Signing;

namespace VersionManager.Fleet;

/// <summary>The paths of the daemon and its files on a node.</summary>
public sealed record NodeLayout
{
    /// <summary>The usual paths.</summary>
    public static NodeLayout Default { get; } = new();

    /// <summary>The daemon's one file.</summary>
    public string DaemonPath
    {
        get;
        init => field = Checked(value);
    } = WellKnown.DaemonPath;

    /// <summary>The HTTP gateway's one file, beside the daemon's, where the daemon looks for it.</summary>
    public string GatewayPath => string.Concat(DaemonPath.AsSpan(0, DaemonPath.LastIndexOf('/') + 1), "vmgateway");

    /// <summary>The folder of the control API's socket.</summary>
    public string RunFolder
    {
        get;
        init => field = Checked(value);
    } = "/run/vmproxy";

    /// <summary>The folder of the optional configuration.</summary>
    public string ConfigurationFolder
    {
        get;
        init => field = Checked(value);
    } = "/etc/vmproxy";

    /// <summary>The daemon's configuration.</summary>
    public string ConfigurationPath => ConfigurationFolder + "/vmproxy.json";

    /// <summary>The file of the publishers that the node trusts, where the daemon looks for it.</summary>
    public string AllowedSignersPath => ConfigurationFolder + "/" + WellKnown.AllowedSignersName;

    /// <summary>The file of the operators whose signed records the node accepts.</summary>
    public string AllowedOperatorsPath => ConfigurationFolder + "/" + RecordSignature.KeysFileName;

    /// <summary>The data folder: releases, state and guests.</summary>
    public string StateFolder
    {
        get;
        init => field = Checked(value);
    } = WellKnown.DataFolder;

    /// <summary>The systemd unit, on nodes that systemd runs.</summary>
    public string UnitPath
    {
        get;
        init => field = Checked(value);
    } = "/etc/systemd/system/vmproxy.service";

    /// <summary>The unit that stops the guests when the host shuts down.</summary>
    internal string GuestsUnitPath => Path.ChangeExtension(UnitPath, null) + "-guests.service";

    /// <summary>The daemon's log where no systemd keeps it.</summary>
    public string LogPath
    {
        get;
        init => field = Checked(value);
    } = "/var/log/vmproxy.log";

    /// <summary>The control API's socket.</summary>
    public string ControlSocket => RunFolder + "/vmproxy.sock";

    private static string Checked(string? path, [CallerMemberName] string property = "")
    {
        path ??= "";
        string? problem =
            path.Any(char.IsControl) ? "contains a control character"
            : path is ['-' or '~', ..] ? $"starts with '{path[0]}'"
            // Uninstalling empties the folders, so none may be the root or the working directory.
            : path.TrimEnd('/').Split('/')[^1] is "" or "." or ".." ? "does not end with a name"
            : null;
        return problem is null
            ? path
            : throw new ArgumentException(
                $"{property} '{TerminalText.EscapeLine(path)}' {problem}. Give an absolute path on the node."
            );
    }
}
