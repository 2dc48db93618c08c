using VersionManager.Contracts.Findings;

namespace VersionManager.Contracts.Tests;

public sealed class ConsentTests
{
    private static readonly Rule Slow = Rule.Warning(Harm.None, "It is slow.");
    private static readonly Rule Opens = Rule.Warning(Harm.Access, "It opens {port}.", "Close it.");
    private static readonly Rule Impossible = Rule.Refusal("It cannot work.");

    [Theory]
    [InlineData("", true)]
    [InlineData("Loss,WrongResult,None", true)]
    [InlineData("Open", true)]
    [InlineData("Opens:80", true)]
    [InlineData("Opens", false)]
    [InlineData("Slow, opens", false)]
    [InlineData("access", false)]
    public void Refuses_AHarm_UnlessItsIdOrKindIsAccepted(string accepted, bool isRefused) =>
        Assert.Equal(isRefused, Consent.Parse(accepted).Refuses(Opens.Of(80)));

    [Fact]
    public void Refuses_AWarningWithoutHarm_Never() => Assert.False(Consent.None.Refuses(Slow.Of()));

    [Fact]
    public void Refuses_ARefusal_Always() =>
        Assert.True(Consent.Parse("Impossible,None,Loss,Access,WrongResult").Refuses(Impossible.Of()));

    [Fact]
    public void Judge_AHarm_NamesTheRemedyAndTheConsent() =>
        Assert.Equal(
            ["It opens 80. Close it. To accept this change of access, add -Accept Opens. [Opens]"],
            Consent.None.Judge([Opens.Of(80), Slow.Of()]).Texts(Severity.Refusal)
        );

    [Fact]
    public void Judge_WithSubjects_AsksForEachThatIsMissing_AsOneWord()
    {
        Finding finding = Opens.Of(80) with { Subjects = ["alice", "Alice", "a b,'$x"] };
        var consent = Consent.Parse("Opens:alice");

        IReadOnlyList<string> missing = consent.Judge([finding])[0].AcceptWith;

        Assert.Equal(["Opens:Alice", "Opens:a%20b%2C%27%24x"], missing);
        Assert.False(consent.With(missing).Refuses(finding));
    }

    [Theory]
    [InlineData("*")]
    [InlineData("Loss\n")]
    [InlineData("Loss,Access")]
    [InlineData("Opens:$(id)")]
    public void Of_AMalformedName_AcceptsNothing(string name) => Assert.Empty(Consent.Of([name]).Names);

    [Theory]
    [InlineData(null, null, null)]
    [InlineData(FrontEnd.Variable, "Compose", "--accept")]
    [InlineData(FrontEnd.Variable, "ComposeCmdlet", "-Accept")]
    [InlineData(FrontEnd.UpgradeSetting, "{}", "-Accept")]
    public void FrontEnd_OfAProcess_WordsTheConsent(string? variable, string? value, string? option) =>
        Assert.Equal(
            option is null ? null : $"To accept the loss of data, add {option} A,B.",
            FrontEnd.Of(name => name == variable ? value : null)?.Accept(Harm.Loss, ["A", "B"])
        );
}
