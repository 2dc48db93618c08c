using System.Globalization;
using System.Text.RegularExpressions;

namespace VersionManager.Recipes.Hosts;

/// <summary>A listening socket of a process of the host.</summary>
/// <param name="Address">An IP address, <c>*</c> for all of both families, or the path of a Unix socket.</param>
/// <param name="Port">The TCP port; 0 for a Unix socket.</param>
/// <param name="Program">The process's name.</param>
/// <param name="Process">Its id.</param>
internal sealed partial record Listener(string Address, int Port, string Program, int Process)
{
    public static Listener[] All() => Parse(Identity.AsRoot(() => Host.Run("ss", "-Hltxnp")));

    /// <summary>The host's global addresses, without the one that only guests use.</summary>
    public static string[] HostAddresses(bool includesIPv6 = false) =>
        [
            .. from match in InterfaceAddress().Matches(Host.Run("ip", "-oneline", "address", "show", "scope", "global"))
            let address = match.Groups[1].Value
            where address.Contains(':') ? includesIPv6 : !address.StartsWith("169.254.77.", StringComparison.Ordinal)
            select address,
        ];

    /// <summary>Reads the output of <c>ss -Hltxnp</c>.</summary>
    public static Listener[] Parse(string output) =>
        [
            .. from line in output.Split('\n')
            let socket = Socket().Match(line)
            where socket.Success
            from user in User().Matches(line)
            select new Listener(
                socket.Groups["address"].Value.Trim('[', ']'),
                Number(socket.Groups["port"]),
                user.Groups[1].Value,
                Number(user.Groups[2])
            ),
        ];

    /// <summary>Whether it accepts connections to an IPv4 address.</summary>
    public bool Serves(string address) => Address is "*" or "0.0.0.0" || Address == address;

    private static int Number(Group group) => group.Success ? int.Parse(group.Value, CultureInfo.InvariantCulture) : 0;

    [GeneratedRegex(@"^(tcp( +\S+){3} +(?<address>\S+):(?<port>[0-9]{1,5}) |u_str( +\S+){3} +(?<address>/.*?) +-?[0-9]+ +\* )")]
    private static partial Regex Socket();

    [GeneratedRegex("""\("([^"]*)",pid=([0-9]{1,9}),""")]
    private static partial Regex User();

    [GeneratedRegex(" inet6? ([0-9a-f.:]+)")]
    private static partial Regex InterfaceAddress();
}
