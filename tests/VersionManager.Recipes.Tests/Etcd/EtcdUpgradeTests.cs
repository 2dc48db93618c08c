using VersionManager.Recipes.Etcd.Handovers;

namespace VersionManager.Recipes.Tests;

public sealed class EtcdUpgradeTests
{
    private static readonly Version To = new(9, 0);

    [Theory]
    [InlineData("ETCD_LOGGER=zap", "", "")]
    [InlineData("ETCD_LOGGER=zap", "--logger=zap", "FlagMissing")]
    [InlineData("ETCD_TLS_MIN_VERSION=TLS1.3", "", "ProtectiveSettingMissing")]
    public void CheckOptions_RemovedOption_IsRefusedAsFlagOrForAccess(string option, string argument, string ids) =>
        Assert.Equal(
            ids,
            Upgrade.CheckOptions(MemberOptions.Parse([option]), [argument], "  --logger ''\n  --tls-min-version ''", "", To).Ids()
        );

    [Theory]
    [InlineData("ETCD_LOG_OUTPUT=stderr", "--log-output=stderr", "FlagMissing")]
    [InlineData("ETCD_LOG_OUTPUTS=stderr", "--log-outputs=stderr", "")]
    public void CheckForSuite_FlagThatDebian13sServerLacks_IsRefused(string option, string argument, string ids) =>
        Assert.Equal(ids, Upgrade.CheckForSuite(MemberOptions.Parse([option]), [argument], To).Ids());
}
