namespace VersionManager.Contracts.Tests;

public sealed class BackoffTests
{
    private static readonly Backoff Backoff = new(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(30));

    [Theory]
    [InlineData(0, 2)]
    [InlineData(1, 2)]
    [InlineData(2, 4)]
    [InlineData(4, 16)]
    [InlineData(5, 30)]
    [InlineData(65, 30)]
    [InlineData(int.MaxValue, 30)]
    public void After_AnAttempt_DoublesUpToTheLimit(int attempt, double seconds) =>
        Assert.Equal(seconds, Backoff.After(attempt).TotalSeconds);

    [Theory]
    [InlineData(0, 2)]
    [InlineData(2, 4)]
    [InlineData(16, 30)]
    [InlineData(60, 30)]
    public void Next_OfADelay_DoublesUpToTheLimit(double previous, double seconds) =>
        Assert.Equal(seconds, Backoff.Next(TimeSpan.FromSeconds(previous)).TotalSeconds);
}
