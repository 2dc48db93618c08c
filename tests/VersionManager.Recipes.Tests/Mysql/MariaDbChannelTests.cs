using VersionManager.Recipes.Mysql.Instance;

namespace VersionManager.Recipes.Tests.Mysql;

public sealed class MariaDbChannelTests
{
    [Theory]
    [InlineData("", "", "other\n", 2)]
    [InlineData("33\n", "", "other\n", 2)]
    [InlineData("33\n", "5\n", "other\nvmproxy\n", 4)]
    [InlineData("33\n", "5\n", "other\n", 2, false)]
    public void Recover_RemovesOnlyItsOwnChannel_IfAFileIsEmptyOrRestored(
        string master,
        string relay,
        string channels,
        int files,
        bool isFenced = true
    )
    {
        DirectoryInfo data = Directory.CreateTempSubdirectory();
        try
        {
            File.WriteAllText($"{data}/multi-master.info", "other\nvmproxy\n");
            File.WriteAllText($"{data}/master-other.info", "");
            File.WriteAllText($"{data}/master-vmproxy.info", master);
            File.WriteAllText($"{data}/relay-log-vmproxy.info", relay);

            ChannelFiles.Recover(data.FullName, isFenced);

            Assert.Equal((channels, files), (File.ReadAllText($"{data}/multi-master.info"), data.GetFiles().Length));
        }
        finally
        {
            data.Delete(recursive: true);
        }
    }
}
