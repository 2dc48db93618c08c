using System.Text;
using VersionManager.ProxyService.Daemon;

namespace VersionManager.ProxyService.Tests.Daemon;

public sealed class ConfigurationReaderTests
{
    [Theory]
    [InlineData("\"syncSlots\": \"4\"", "'syncSlots' must be a whole number from 1 to 1000, not \"4\".")]
    [InlineData("\"holdSeconds\": 61", "'holdSeconds' must be a number from 0 to 60, not 61.")]
    [InlineData("\"SyncSlot\": 4", "'SyncSlot' is not a known field. Did you mean \"syncSlots\"?")]
    [InlineData("\"ipv6\": true,", "ipv6: The document is not JSON at column 14. Remove the comma before '}'.")]
    public void Read_Mistake_NamesLineAndField(string field, string expected) =>
        Assert.Equal("vmproxy.json: line 3: " + expected, ErrorOf(field));

    [Fact]
    public void Read_AnyFieldOfTheWrongType_SaysWhatItAccepts() =>
        Assert.All(
            DaemonConfigurationJson.Default.DaemonConfiguration.Properties.Where(field => field.Set is not null),
            field => Assert.Contains($"'{field.Name}' must be", ErrorOf($"\"{field.Name}\": {{}}"), StringComparison.Ordinal)
        );

    private static string ErrorOf(string field)
    {
        byte[] content = Encoding.Unicode.GetBytes($"\uFEFF{{\r\n\"address\": null,\r\n{field}}}");
        return Assert.Throws<InvalidDataException>(new ConfigurationReader("vmproxy.json", content).Read).Message;
    }
}
