using System.Text.RegularExpressions;
using VersionManager.Fleet.Install;

namespace VersionManager.Fleet.Tests.Install;

/// <summary>Keeps what Test-VmNode checks in step with what the daemon's source uses.</summary>
public sealed partial class NodeToolTests
{
    private static readonly string[] Projects =
    [
        "ProxyService",
        "GatewayService",
        "VersionManager.DataPath",
        "VersionManager.Guests",
        "VersionManager.Kernel",
        "VersionManager.Storage",
        "VersionManager.Hosting",
    ];

    private static readonly string Source = string.Concat(
        from project in Projects
        from file in Directory.EnumerateFiles(Checkout.PathOf("src/" + project), "*.cs", SearchOption.AllDirectories)
        where !file.Contains($"/{project}/obj/", StringComparison.Ordinal)
        select File.ReadAllText(file)
    );

    // Only tests give the daemon a network namespace to enter, and it runs systemctl only where systemd runs. It names
    // nologin as the shell of an exported user.
    [Fact]
    public void Programs_AreThoseThatTheDaemonRuns() =>
        Assert.Equal(
            NamesIn(Program()).Except(["nsenter", "systemctl", "/usr/sbin/nologin"]),
            NodeTool.All.Where(tool => tool.Libraries.Count == 0).Select(tool => tool.Program).Order(StringComparer.Ordinal)
        );

    // The runtime loads libssl, and glibc has a check of its own.
    [Fact]
    public void Libraries_AreThoseThatTheDaemonImports() =>
        Assert.Equal(
            NamesIn(Library()).Except(["libc.so.6"]),
            NodeTool.All.Where(tool => tool.Program != "libssl").SelectMany(tool => tool.Libraries).Order(StringComparer.Ordinal)
        );

    // Every Debian system has the essential packages, so a package must not name them.
    [Fact]
    public void DebianPackage_DependsOnEveryRequiredTool()
    {
        string control = File.ReadAllText(Checkout.PathOf("scripts/build/debian/control"));
        string[] depends = control.Split("Depends:")[1].Split("Suggests:")[0].Split([',', '|', ' ', '\n']);
        Assert.Equal(
            ["util-linux", "tar", "findutils", "coreutils", "dash"],
            PackageManager.Apt.PackagesOf(NodeTool.All.Where(tool => tool.Required)).Except(depends)
        );
    }

    private static IEnumerable<string> NamesIn(Regex pattern) =>
        pattern
            .Matches(Source)
            .SelectMany(match => match.Groups["name"].Captures)
            .Select(name => name.Value)
            .Distinct()
            .Order(StringComparer.Ordinal);

    [GeneratedRegex(
        """
            (?: (?<!Nft\s*)\.(?:RunAsync|CheckAsync) | [tT]ools\s*\.Start | (?:ToolRunner\.|=\ )(?:Try)?Find
                | Process\.Start | ProcessStartInfo ) \(\s* "(?<name>[\w./-]+)"
            | \bTools\b [^=;(]* =\s* \[ (?:\s*"(?<name>[^"]+)",?)+
            | "(?<name>(?:/usr)?/s?bin/[\w.-]+)"
            """,
        RegexOptions.IgnorePatternWhitespace
    )]
    private static partial Regex Program();

    [GeneratedRegex(
        """(?:Library\ =\ |LibraryImport\(|NativeLibrary\.\w+\()"(?<name>lib[^"]+\.so[^"]*)" """,
        RegexOptions.IgnorePatternWhitespace
    )]
    private static partial Regex Library();
}
