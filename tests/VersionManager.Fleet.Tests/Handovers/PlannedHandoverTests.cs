using VersionManager.Contracts.Control;
using VersionManager.Fleet.Handovers;

namespace VersionManager.Fleet.Tests.Handovers;

public sealed class PlannedHandoverTests(CannedFleet fleet) : IClassFixture<CannedFleet>
{
    [Theory]
    [InlineData(HandoverKind.Export, true)]
    [InlineData(HandoverKind.Import, false)]
    public void Describe_Handover_NamesSocketErrorsOnlyForAnExport(HandoverKind kind, bool expected)
    {
        var planned = new PlannedHandover(fleet.First, "db", new(kind, new(1, 0), Plan: new("db.service")));

        Assert.Equal(expected, planned.Describe().Contains("Unix socket get errors", StringComparison.Ordinal));
    }
}
