using VersionManager.TestNetwork;

namespace VersionManager.ServerCases.Harness;

/// <summary>Finds or installs the servers' programs.</summary>
public static class Servers
{
    /// <summary>The trait of the classes that <c>./build.sh test</c> runs. Its value is <see cref="Debian"/>.</summary>
    public const string Trait = "Servers";

    public const string Debian = "Debian";

    public static bool HasConda { get; } =
        (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':').Any(folder => File.Exists(Path.Join(folder, "micromamba")));

    public static string DebianPostgresql =>
        Directory.GetDirectories("/usr/lib/postgresql").Select(major => $"{major}/bin").Where(Directory.Exists).Order().First();

    /// <summary>The folder with the programs of Debian 13's MariaDB 11.8, which is downloaded if necessary.</summary>
    public static string NewerMariadb()
    {
        const string Prefix = "/opt/versionmanager-demo/mariadb-11.8";
        if (!File.Exists($"{Prefix}/.complete"))
            Tool.Run(Checkout.OwnPath("Harness/install-mariadb.sh"), Prefix);
        return $"{Prefix}/usr/bin";
    }

    /// <summary>The folder with the programs of a conda-forge package, such as <c>postgresql=18</c>.</summary>
    /// <param name="package">The package, which is installed if necessary.</param>
    /// <param name="fallback">The folder to use without micromamba. If null, the test is then skipped.</param>
    public static string FromConda(string package, string? fallback = null)
    {
        if (!HasConda)
        {
            Assert.SkipWhen(fallback is null, $"{package} needs micromamba.");
            return fallback;
        }
        string prefix = $"/opt/versionmanager-demo/{package.Replace('=', '-')}";
        if (!File.Exists($"{prefix}/.complete"))
            Tool.Run(Checkout.PathOf("scripts/cutover/install-conda-package.sh"), package, prefix);
        return $"{prefix}/bin";
    }
}
