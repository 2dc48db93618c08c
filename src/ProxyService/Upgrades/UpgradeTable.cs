using VersionManager.ProxyService.Operations;
using VersionManager.ProxyService.State;

namespace VersionManager.ProxyService.Upgrades;

/// <summary>The last upgrade to each version, in memory and in <c>state/upgrades.json</c>.</summary>
internal sealed class UpgradeTable(DataFolder folder, TimeProvider clock)
    : OperationTable<UpgradeRecord>(
        new RecordFile<UpgradesState>(
            folder.Open("upgrades.json", UpgradesJson.Default.UpgradesState, UpgradesState.Latest, clock),
            state => state.Upgrades,
            upgrades => new UpgradesState(UpgradesState.Latest, upgrades)
        ),
        clock
    );
