namespace VersionManager.ServerCases.Batches;

/// <summary>Reports each case of a batch as a test. A subclass needs no members.</summary>
public abstract class CaseTests<TBatch>(TBatch batch) : IClassFixture<TBatch>
    where TBatch : CaseBatch, new()
{
#pragma warning disable CA1000 // xUnit finds the data by this name.
    public static TheoryData<string> Names => Find(new TBatch());
#pragma warning restore CA1000

    [Theory(SkipTestWithoutData = true)]
    [MemberData(nameof(Names))]
    public void Case(string name) => batch.AssertPassed(name);

    private static TheoryData<string> Find(TBatch batch) =>
        [.. ServerCase.Find(batch.Recipe, batch.Name).Select(each => each.Name)];
}
