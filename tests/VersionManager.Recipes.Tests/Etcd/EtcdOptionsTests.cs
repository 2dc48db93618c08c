using VersionManager.Recipes.Etcd.Configuration;
using VersionManager.Recipes.Etcd.Handovers;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;

namespace VersionManager.Recipes.Tests;

/// <summary>How imports and exports read and write a member's options.</summary>
public sealed class EtcdOptionsTests
{
    [Theory]
    [InlineData("# empty\n", "")]
    [InlineData("---\n", "")]
    [InlineData("\ufeff---\r\nname: 'a # b' # c\r\nwal-dir:\r\ncors: ~", "name=a # b;wal-dir=;cors=")]
    [InlineData("log-outputs:\n- stderr\n- \"a\"\ncipher-suites: [\n  A,\n  B,\n]\n", "log-outputs=stderr,a;cipher-suites=A,B")]
    [InlineData("peer-transport-security:\n  auto-tls: yes\nproxy: 'off'", "peer-auto-tls=true;proxy=off")]
    [InlineData("client-transport-security:\n  cipher-suites: [\n    A\n  ]\n", "cipher-suites=A")]
    [InlineData("""{ "client-transport-security": { "auto-tls": no } }""", "auto-tls=false")]
    [InlineData("grpc-keepalive-timeout: 9\nelection-timeout: 9", "grpc-keepalive-timeout=9ns;election-timeout=9")]
    public void ConfigFile_InYaml_BecomesFlags(string text, string flags)
    {
        Settings settings = ConfigFile.Parse(text, "etcd.yml");

        Assert.Equal(flags, string.Join(';', settings.Names.Select(name => $"{name}={settings[name]}")));
    }

    [Theory]
    [InlineData("name: &a b\ncors: *a", "'cors: *a'")]
    [InlineData("a:\n  b:\n    c: d", "'c: d'")]
    [InlineData("a: b\nName: c", "'Name: c'")]
    [InlineData("a: [b\nc: 'd", "[UnreadableYaml]")]
    [InlineData("ETCD_NAME=a", "[UnreadableYaml]")]
    public void ConfigFile_WithOtherSyntax_IsRefused(string text, string message) =>
        Assert.Contains(message, Assert.Throws<HookException>(() => ConfigFile.Parse(text, "etcd.yml")).Message);

    [Theory]
    [InlineData(null, "3.4.23", "ETCD_CHECK=true;ETCD_DEBUG=true;ETCD_NAME=a b;ETCD_QUOTA=-1;GOGC=50")]
    [InlineData("name: file", "3.4.23", "ETCD_ENABLE_GRPC_GATEWAY=false;ETCD_NAME=file;GOGC=50")]
    [InlineData("enable-grpc-gateway: true", "3.5.16", "ETCD_ENABLE_GRPC_GATEWAY=true;GOGC=50")]
    [InlineData("data-dir: /data", "3.3.15", "GOGC=50")]
    public void Options_OfAProcess_HaveEtcdsPrecedence(string? file, string version, string expected)
    {
        string[] flags = ["-name", "a\nb", "--debug", "--quota", "-1", "--cors=", "--initial-cluster-state=new"];
        string[] variables = ["ETCD_NAME=v", "GOGC=50", "HOME=/", "ETCD_A=", "ETCD_ROOT_PASSWORD=p", "DEFERRED_ETCD_CHECK=true"];
        var process = new HostProcess(1, "/usr/bin/etcd", false, "/", flags, variables, new("etcd", "etcd"), null);

        var options = MemberOptions.Of(process, file is null ? null : ConfigFile.Parse(file, "etcd.yml"), version);

        Assert.Equal(expected, string.Join(';', options.Lines.Where(line => !line.Contains("_LISTEN_"))));
        Assert.Equal(["ETCD_NAME=v", "GOGC=50", "ETCD_CHECK=true"], MemberOptions.VariablesIn(variables));
    }

    [Fact]
    public void Format_OfSpecialCharacters_EscapesThem() =>
        Assert.Equal("A=\"b=\\\"\\\\\\`\\$'\"\n", NewService.Format(MemberOptions.Parse(["A=b=\"\\`$'"])));

    [Fact]
    public void Origin_ThatAnEarlierReleaseStored_KeepsItsFormat()
    {
        var stored = Recorded.Facts<Dictionary<string, string>>("Etcd/origin-0.3.0.json");

        Assert.Equal(stored, Origin.Read(new(stored, TextWriter.Null)).ToVariables());
    }
}
