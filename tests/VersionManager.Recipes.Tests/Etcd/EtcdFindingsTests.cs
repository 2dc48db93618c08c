using VersionManager.Recipes.Etcd.Checks;
using VersionManager.Recipes.Etcd.Servers;
using VersionManager.Recipes.Etcd.Verification;

namespace VersionManager.Recipes.Tests;

/// <summary>The decisions of the etcd recipe's check and verifier that need no server.</summary>
public sealed class EtcdFindingsTests
{
    [Theory]
    [InlineData("3.3.15", "3.4.23", 3, false, "")]
    [InlineData("3.3.15", "3.4.23", 3, true, "3.3.15 11652")]
    [InlineData("3.4.23", "3.5.16", 3, true, "")]
    [InlineData("3.4.23", "3.5.2", 1, false, "3.5.2 13908, 3.5.2 14424, 3.5.2 14733")]
    [InlineData("3.4.38", "3.5.6", 3, true, "3.5.6 17865, 3.5.6 20653")]
    [InlineData("3.5.0-rc.1", "3.5.3", 3, false, "3.5.0-rc.1 13908")]
    [InlineData("3.5.2", "3.5.3", 1, false, "")]
    public void KnownBugs_OfASwitch_AreThoseThatItIntroducesOrInherits(
        string from,
        string to,
        int members,
        bool auth,
        string bugs
    ) =>
        Assert.Equal(
            bugs,
            string.Join(
                ", ",
                KnownBugs
                    .Warnings(from, to, members, auth)
                    .Select(bug => bug.Message)
                    .Select(text => $"{text.Split(' ')[1]} {text.Split("pull/")[1][..5]}")
            )
        );

    [Theory]
    [InlineData("role a", "x", "x", "x", 0, 0)]
    [InlineData("role a", "x", "x", null, 1, 0)]
    [InlineData("role a", null, null, "x", 1, 0)]
    [InlineData("role a", "x", "y", "z", 0, 1)]
    [InlineData("role a", null, "x", "x", 0, 1)]
    [InlineData(Catalog.AuthRevision, "5", "5", "4", 1, 0)]
    [InlineData(Catalog.AuthRevision, null, null, "4", 0, 1)]
    public void Catalog_OfAServingSource_DiffersOnlyInWhatNoClientChanged(
        string name,
        string? before,
        string? after,
        string? copy,
        int differences,
        int notCompared
    )
    {
        Catalog With(string? value) => new(1, [], value is null ? [] : new() { [name] = value });
        var findings = new Findings();

        Catalog.Compare(With(before), With(after), With(copy), findings);

        Assert.Equal((differences, notCompared), (findings.Differences.Count, findings.NotCompared.Count));
    }

    [Theory]
    [InlineData(5, 3, 0)]
    [InlineData(4, 3, 0)]
    [InlineData(5, 0, 0)]
    [InlineData(5, 3, 1)]
    public void KeyDigest_OtherHashOfEqualKeys_IsADifferenceIfTheHashesAreComparable(long compacted, long keys, uint hash)
    {
        var findings = new Findings();

        KeyDigest.Compare(new(9, 5, 1, keys), new(9, compacted, hash, keys), findings, () => { });

        bool isComparable = compacted == 5 && keys > 0;
        Assert.Equal(isComparable && hash != 1 ? 1 : 0, findings.Differences.Count);
        Assert.Equal(isComparable ? 0 : 1, findings.NotCompared.Count);
    }

    [Fact]
    public void Login_Failure_NamesTheSecret()
    {
        Assert.Contains("Set the secret ETCD_ROOT_PASSWORD", Session.NoRootPassword.Of().Message);
        Assert.Contains("Cannot log in with ETCD_ROOT_PASSWORD: denied.", Session.LoginFails.Of("denied").Message);
    }
}
