using System.Text;
using VersionManager.Fleet.Registries;

namespace VersionManager.Fleet.Tests.Registries;

/// <summary>The rules for remote registries. No test here opens a connection.</summary>
public sealed class RegistryRulesTests
{
    private const string Digest = "@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";

    [Theory]
    [InlineData("nginx:1.27", "docker.io/library/nginx:1.27")]
    [InlineData("nginx" + Digest, "docker.io/library/nginx" + Digest)]
    [InlineData("acme/shop:V2" + Digest, "docker.io/acme/shop:V2" + Digest)]
    [InlineData("index.docker.io/nginx:1", "docker.io/library/nginx:1")]
    [InlineData("docker://nginx", "docker.io/library/nginx:latest")]
    [InlineData("docker://images/web:1", "docker.io/images/web:1")]
    [InlineData("images:1", "docker.io/library/images:1")]
    [InlineData("Registry.Test/a/b--c:1", "registry.test/a/b--c:1")]
    [InlineData("localhost/shop:1", "localhost/shop:1")]
    [InlineData("[::1]:5000/shop", "[::1]:5000/shop:latest")]
    public void UnlessPath_Reference_IsCompletedAsByDocker(string text, string expected) =>
        Assert.Equal(expected, Read(text)?.ToString());

    [Theory]
    [InlineData("nginx")]
    [InlineData("nginx.tra")]
    [InlineData("build/nginx")]
    [InlineData("build.out/nginx")]
    [InlineData("nginx:1.27.tar")]
    [InlineData("./nginx:1.27")]
    [InlineData("../nginx:1.27")]
    [InlineData("~/nginx:1.27")]
    [InlineData("/srv/nginx:1.27")]
    [InlineData("c:nginx")]
    [InlineData("C:/images/nginx")]
    [InlineData(@"images\nginx:1")]
    [InlineData("oci:nginx")]
    [InlineData("temp:nginx")]
    [InlineData("images/web:1")]
    [InlineData("saved:1")]
    public void UnlessPath_PossiblePath_IsNoReference(string text) => Assert.Null(Read(text));

    [Theory]
    [InlineData("")]
    [InlineData("Shop:1")]
    [InlineData("shop:1\n")]
    [InlineData("shop@sha256:12")]
    [InlineData("registry.test:99999/shop")]
    [InlineData("registry.test/../shop")]
    public void UnlessPath_MalformedReference_Throws(string text) =>
        Assert.Throws<ReleaseException>(() => Read("docker://" + text));

    [Theory]
    [InlineData("https://index.docker.io/v1/", "docker.io", "b")]
    [InlineData("docker.io", "docker.io", "b")]
    [InlineData("https://registry.test/v2/", "registry.test", "b")]
    [InlineData("registry.test", "registry.test:5000", null)]
    [InlineData("registry.test", "my.registry.test", null)]
    public void Find_StoredLogin_AppliesOnlyToItsRegistry(string key, string registry, string? password)
    {
        byte[] config = Encoding.UTF8.GetBytes($$"""{ "auths": { "{{key}}": { "auth": "YTpi" } } }""");

        Assert.Equal(password, DockerConfig.Find(config, registry).Stored.Password);
    }

    [Theory]
    [InlineData("localhost:5000", true)]
    [InlineData("127.0.0.2", true)]
    [InlineData("[::1]:5000", true)]
    [InlineData("192.0.2.1:5000", false)]
    [InlineData("localhost.registry.test", false)]
    [InlineData("127.0.0.1.registry.test", false)]
    public void AllowsPlainHttp_Registry_OnlyOnLoopback(string registry, bool expected)
    {
        using var transport = new RegistryTransport(registry, "unused");

        Assert.Equal(expected, transport.AllowsPlainHttp);
    }

    [Theory]
    [InlineData("https://registry.test", "https://auth.test", true)]
    [InlineData("https://registry.test", "http://registry.test", false)]
    [InlineData("https://registry.test", "http://localhost", false)]
    [InlineData("http://localhost", "http://auth.test", false)]
    public void IsAllowed_TokenServiceOrRedirect_NeedsHttps(string from, string to, bool expected) =>
        Assert.Equal(expected, RegistryTransport.IsAllowed(new Uri(from), new Uri(to)));

    private static ImageReference? Read(string text) =>
        ImageReference.UnlessPath(text, path => path is "images" or "saved:1" or "temp:");
}
