using System.Text.Json;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Fleet.DatabaseUpgrades;
using VersionManager.Fleet.Handovers;

namespace VersionManager.Fleet.Tests.DatabaseUpgrades;

public sealed class ExportConsentTests(CannedFleet fleet) : IClassFixture<CannedFleet>
{
    private const string Route = "POST /v1/handovers/web/plan";

    // The way back and the automatic undo both want the imported version. The plan is one that 0.6.0 has stored.
    [Theory]
    [InlineData("15.18", true)]
    [InlineData("18.6", false)]
    public async Task Export_OfTheImportedVersion_NeedsNoConsent(string wanted, bool acceptsAll)
    {
        fleet.Reset();
        fleet[0]
            .On(
                "GET /v1/node",
                """
                {"id":"0","hostName":"fake","address":"192.0.2.1","uplink":"eth0","daemonVersion":"0.6.0",
                 "started":"2026-01-02T03:04:05Z","residentBytes":1,"isolations":[]}
                """
            );
        fleet[0].On(Route, $$"""{"version":"{{wanted}}"}""");
        string stored = File.ReadAllText(Checkout.PathOf("tests/StoredFiles/abdca0c4-upgrades/plan.json"));
        var host = new UpgradeHost(fleet.First, new(new Dictionary<string, string>()), new(DaemonState.Temporary, []))
        {
            Application = "web",
            Plan = JsonSerializer.Deserialize<DatabaseUpgradePlan>(stored, HostReader.Json),
        };

        PlannedHandover export = await host.PlanExportAsync(Version.Parse(wanted), fleet.Work);

        HandoverRequest asked = JsonSerializer.Deserialize(fleet[0].BodyOf(Route), ContractsJson.Default.HandoverRequest)!;
        Assert.Equal(acceptsAll, Enum.GetValues<Harm>().All(Consent.Of(asked.Accept).Accepts));
        Assert.Equal(asked.Accept, export.Request.Accept);
        Assert.Equal(acceptsAll, RecipePlanner.PassConsent(asked).Contains("Access,Loss,WrongResult", StringComparison.Ordinal));
    }
}
