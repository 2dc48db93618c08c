using VersionManager.Contracts;

namespace VersionManager.Fleet.Ssh;

/// <summary>Rejects names that are shell syntax where <c>ProxyCommand</c> expands <c>%h</c>, <c>%n</c> or <c>%r</c>.</summary>
/// <remarks>The rules are OpenSSH's. As there, they apply to arguments, and the configuration file is trusted.</remarks>
internal static class SshNames
{
    private const string ShellSyntax = "'`\";&<>|(){}";
    private const string Expansions = "$\\";

    /// <exception cref="FormatException">The name is invalid.</exception>
    public static void CheckHost(string name)
    {
        Check("host", name, ShellSyntax + Expansions + ",");
        if (name.Any(char.IsWhiteSpace))
            throw Invalid("host", name, "contain spaces");
    }

    /// <summary>Checks a user name. <c>DOMAIN\user</c> and <c>machine$</c> are valid unless the proxy expands them.</summary>
    /// <exception cref="FormatException">The name is invalid.</exception>
    public static void CheckUser(string name, IReadOnlyList<string> proxy)
    {
        Check("user", name, Expands(proxy, 'r') ? ShellSyntax + Expansions : ShellSyntax);
        if (name.Split().Any(word => word.StartsWith('-')))
            throw Invalid("user", name, "contain '-' after a space");
        if (name.EndsWith('\\'))
            throw Invalid("user", name, "end with a backslash");
    }

    /// <summary>Checks a node's name, which is free text unless the proxy expands it.</summary>
    /// <exception cref="FormatException">The name is invalid.</exception>
    public static void CheckAlias(string name, IReadOnlyList<string> proxy)
    {
        if (Expands(proxy, 'n'))
            CheckHost(name);
    }

    private static bool Expands(IReadOnlyList<string> proxy, char token) =>
        proxy.Any(word => SshTokens.Expand(word, (token, "")) != SshTokens.Expand(word));

    private static void Check(string kind, string name, string forbidden)
    {
        if (name.StartsWith('-'))
            throw Invalid(kind, name, "start with '-'");
        if (name.Any(char.IsControl))
            throw Invalid(kind, name, "contain control characters");
        if (name.AsSpan().IndexOfAny(forbidden) is >= 0 and int index)
            throw Invalid(kind, name, $"contain '{name[index]}'");
    }

    private static FormatException Invalid(string kind, string name, string rule) =>
        new(
            $"'{TerminalText.EscapeLine(name)}' is an invalid {kind} name: it must not {rule}. "
                + "If the name is correct, put it in a Host section of your SSH configuration."
        );
}
