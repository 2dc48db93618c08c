using System.Text.RegularExpressions;
using VersionManager.Contracts.Releases;

namespace VersionManager.Fleet.Distributions;

/// <summary>How Debian packages the program of a recipe.</summary>
/// <param name="Name">Matches the names of the server's packages.</param>
/// <param name="Package">The usual one; null if it has a version in its name.</param>
/// <param name="BinVariable">The recipe's option for the folder of the programs.</param>
internal sealed partial record DebianServer(string Name, string? Package, string BinVariable)
{
    /// <summary>The major version in the names of the installed packages and folders; null if they have none.</summary>
    public string? Major { get; init; }

    /// <summary>Where packages put extensions.</summary>
    public string[] Extensions { get; init; } = [];

    /// <summary>Packages that the recipe needs too.</summary>
    public string[] Tools { get; init; } = [];

    /// <summary>Matches packages that the server may call, and that it gets if the node has them.</summary>
    public string Companions { get; init; } = "libnss-.*";

    /// <summary>A package of the node's own suite that a physical copy needs.</summary>
    public string? PreviousPackage { get; init; }

    /// <summary>Returns null for a recipe whose program has no such packages.</summary>
    public static DebianServer? Of(string recipe, ReleaseManifest release) =>
        Of(recipe, release.Environment.GetValueOrDefault("POSTGRES_BIN", ""));

    /// <summary>Likewise, given the folder of the installed programs.</summary>
    public static DebianServer? Of(string recipe, string programs) =>
        recipe switch
        {
            "postgresql" => Postgresql(PostgresqlMajor().Match(programs)),
            "mysql" => new("mariadb-server", "mariadb-server", "MYSQL_BIN")
            {
                Extensions = ["/usr/lib/mysql/plugin"],
                Tools = ["mariadb-backup"],
                PreviousPackage = "mariadb-backup",
            },
            "redis" => new("(redis|valkey)-server", "redis-server", "REDIS_BIN") { Extensions = ["/usr/lib/redis/modules"] },
            "etcd" => new("etcd-server", "etcd-server", "ETCD_BIN") { Tools = ["etcd-client"] },
            _ => null,
        };

    private static DebianServer? Postgresql(Match bin) =>
        bin.Groups[1].Value is { Length: > 0 } major
            ? new(@"postgresql-\d+", null, "POSTGRES_BIN")
            {
                Major = major,
                Extensions =
                [
                    $"/usr/lib/postgresql/{major}/lib",
                    $"/usr/share/postgresql/{major}/extension",
                    $"/usr/share/postgresql/{major}/tsearch_data",
                ],
                Companions =
                    "libnss-.*|libpam-(modules|ldapd|sss|krb5)|hunspell-.*|myspell-.*|pgbackrest|barman-cli.*|rsync"
                    + "|openssh-client|curl|lz4|zstd|xz-utils|patroni|python3-(etcd|consul|kazoo)",
            }
            : null;

    [GeneratedRegex(@"^/usr/lib/postgresql/(\d+)/bin/?$")]
    private static partial Regex PostgresqlMajor();
}
