using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using VersionManager.Contracts.Findings;
using VersionManager.Fleet.Install;

namespace VersionManager.Fleet.Tests.Install;

public sealed class FleetKeyTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("vm-keys-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Ensure_ManyAtOnce_MakesOnePrivateKey()
    {
        string path = Path.Combine(_folder, "ssh", "fleet.pem");
        var results = new (bool IsMaker, string Key)[8];
        using var start = new Barrier(results.Length);
        Thread[] threads =
        [
            .. results.Select(
                (_, index) =>
                    new Thread(() =>
                    {
                        start.SignalAndWait();
                        results[index] = (FleetKeys.Ensure(path), FleetKeys.Load([path]).Fingerprints[0]);
                    })
            ),
        ];

        Array.ForEach(threads, thread => thread.Start());
        Array.ForEach(threads, thread => thread.Join());

        Assert.Single(results, result => result.IsMaker);
        Assert.Single(results.DistinctBy(result => result.Key));
        Assert.Equal([path], Directory.GetFiles(Path.GetDirectoryName(path)!));
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, new FileInfo(path).UnixFileMode);
    }

    // A node is "new", "damaged", its key, or its key and "!" if it needs another certificate.
    [Theory]
    [InlineData("new new", "", "", null, false)]
    [InlineData("new a", "", "b", "a", false)]
    [InlineData("new a", "", "", null, true)]
    [InlineData("new a", "", "b", "b", true)]
    [InlineData("new", "a", "", "b", true)]
    [InlineData("new", "", "a", null, true)]
    [InlineData("new", "", "a", "b", true)]
    [InlineData("new", "", "a b", "b", false)]
    [InlineData("a!", "", "", "a", false)]
    [InlineData("a! b", "", "", "b", true)]
    [InlineData("damaged", "", "", null, true)]
    [InlineData("damaged", "", "", "a", false)]
    [InlineData("damaged", "", "b", "a", true)]
    public void CheckDefault_KeyOfAnotherFleet_IsRefused(
        string nodes,
        string members,
        string connected,
        string? key,
        bool refuses
    )
    {
        Finding[] findings = new FleetKeyChoice(Nodes(nodes), Nodes(members)).CheckDefault("/key", key, Nodes(connected));

        Assert.Equal(refuses ? ["FleetKeyMissing"] : [], findings.Select(finding => finding.Id));
    }

    [Theory]
    [InlineData("new a damaged", "", "a", null)]
    [InlineData("a b", "", "b a", null)]
    [InlineData("a", "", "b", "FleetKeyReplaced")]
    [InlineData("new", "a", "b", "FleetKeyMissing")]
    public void CheckGiven_KeyOfAnotherFleet_IsRefused(string nodes, string members, string keys, string? id)
    {
        Finding[] findings = new FleetKeyChoice(Nodes(nodes), Nodes(members)).CheckGiven("/key", keys.Split(' '));

        Assert.Equal(id, findings.SingleOrDefault(Consent.None.Refuses)?.Id);
    }

    [Fact]
    public void OfStored_OfAStoppedDaemon_HasItsFleet()
    {
        var keys = FleetKeys.Generate();
        using var key = ECDsa.Create();
        string request = new CertificateRequest("CN=node", key, HashAlgorithmName.SHA256).CreateSigningRequestPem();
        var joined = keys.Sign(request, IPAddress.Loopback);
        var state = new JsonObject
        {
            ["certificate"] = joined.Certificate,
            ["authorities"] = new JsonArray(joined.Authorities[0]),
        };

        Assert.Equal(new NodeKey("n", keys.Fingerprints[0], false), NodeKey.OfStored("n", $"{state}", mayMove: false));
        Assert.True(NodeKey.OfStored("n", $"{state}", mayMove: true).NeedsCertificate);
        Assert.True(NodeKey.OfStored("n", "", mayMove: false).IsKeyless);
        Assert.True(NodeKey.OfStored("n", $"{state}"[..40], mayMove: false).IsLost);
    }

    private static NodeKey[] Nodes(string text) =>
        [
            .. from word in text.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            select word is "new" or "damaged"
                ? new NodeKey(word, null, true) { IsLost = word == "damaged" }
                : new NodeKey(word, word.TrimEnd('!'), word.EndsWith('!')),
        ];
}
