using System.Text.Json;
using VersionManager.Contracts.Control;
using VersionManager.Fleet.DatabaseUpgrades;

namespace VersionManager.Fleet.Tests.DatabaseUpgrades;

public sealed class StoredPlanTests
{
    [Fact]
    public void Plan_OfARelease_OpensWhole()
    {
        string stored = File.ReadAllText(Checkout.PathOf("tests/StoredFiles/abdca0c4-upgrades/plan.json"));

        DatabaseUpgradePlan? plan = JsonSerializer.Deserialize<DatabaseUpgradePlan>(stored, HostReader.Json);

        StoredFiles.AssertPreserved(stored, JsonSerializer.Serialize(plan, HostReader.Json));
    }
}
