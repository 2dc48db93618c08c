using System.Security.Cryptography;
using System.Text;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;

namespace VersionManager.Fleet.Rollouts;

/// <summary>What a rollout knows of schema migrations besides the reports of its members.</summary>
/// <param name="Known">The migrations that nodes reported for the plan, and those that an operator has confirmed.</param>
/// <param name="Unconfirmed">The migrations with an unknown outcome for which the rollout last paused.</param>
internal sealed record MigrationPlan(IReadOnlyList<SchemaMigration> Known, IReadOnlyList<SchemaMigration> Unconfirmed)
{
    /// <summary>See <see cref="DigestOf"/>.</summary>
    public required string Digest { get; init; }

    /// <summary>The addresses, by name, of the nodes outside the rollout that share its database.</summary>
    public IReadOnlyDictionary<string, string> Outsiders { get; init; } = new Dictionary<string, string>();

    /// <summary>Identifies a release's migration. A retry with a longer timeout or another label must not repeat it.</summary>
    public static string DigestOf(ReleaseManifest release)
    {
        string[] parts =
        [
            $"{release.Version}",
            .. release.Hooks.Migrate!,
            .. release.Files.Select(file => file.Path + file.Sha256),
        ];
        return Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', parts))));
    }

    /// <summary>Keeps the release's successful migration, and any whose result some node lacks.</summary>
    public static MigrationPlan Of(FleetSnapshot fleet, string release) =>
        new(
            [
                .. fleet
                    .Nodes.Concat(fleet.Others)
                    .SelectMany(node => node.Status?.Migrations ?? [])
                    .GroupBy(copy => copy.Rollout)
                    .Where(same => same.Any(copy => !copy.HasResult || IsSuccessOf(copy, release)))
                    .Select(same => Latest(same) with { Reason = null }),
            ],
            []
        )
        {
            Digest = release,
            Outsiders = fleet
                .Others.Where(node => node.Status is not null)
                .ToDictionary(node => node.Name, node => node.Address!),
        };

    public static bool IsSuccessOf(SchemaMigration migration, string release) =>
        migration.Release == release && migration.State == SchemaMigrationState.Succeeded;

    /// <summary>The latest state of each migration, among these copies and the plan's.</summary>
    public SchemaMigration[] Merge(IEnumerable<SchemaMigration> copies) =>
        [.. copies.Concat(Known).GroupBy(copy => copy.Rollout).Select(Latest)];

    /// <summary>Accepts an operator's word that the unconfirmed migrations are complete.</summary>
    public MigrationPlan Confirm() =>
        this with
        {
            Known = Merge(Unconfirmed.Select(migration => migration with { State = SchemaMigrationState.Succeeded })),
            Unconfirmed = [],
        };

    public bool IsValid() =>
        this is { Known: not null, Unconfirmed: not null, Outsiders: not null }
        && Known.Concat(Unconfirmed).All(migration => migration is not null);

    // Only the node that ran the hook has the reason.
    private static SchemaMigration Latest(IEnumerable<SchemaMigration> copies) =>
        copies.MaxBy(copy => (copy.State, copy.Reason is not null))!;
}
