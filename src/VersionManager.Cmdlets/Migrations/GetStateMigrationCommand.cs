using System.Management.Automation;
using VersionManager.Contracts.Control;
using VersionManager.Fleet;

namespace VersionManager.Cmdlets;

/// <summary>Gets the status and progress of state migrations on nodes.</summary>
/// <example>
/// <code>Get-VmNode | Get-StateMigration</code>
/// <para>Shows the progress of migrations.</para>
/// </example>
[Cmdlet(VerbsCommon.Get, "StateMigration")]
[OutputType(typeof(StateMigration))]
public sealed class GetStateMigrationCommand : ApplicationQueryCmdlet
{
    private protected override string Activity => "Getting migrations";

    private protected override void ProcessNode(NodeReference node) => List(node, QueryAsync, migration => migration.Application);

    private static async Task<IEnumerable<StateMigration>> QueryAsync(VmNode node, CancellationToken cancellation)
    {
        MigrationList list = await node.Client.GetMigrationsAsync(null, 0, cancellation).ConfigureAwait(false);
        return list.Items.Select(migration => new StateMigration(node.Name, migration));
    }
}
