using System.Text;
using VersionManager.Contracts.Releases;
using VersionManager.Fleet.Releases;

namespace VersionManager.Fleet.Tests.Releases;

public sealed class ScriptChecksTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("vm-scripts-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("run", "#!/bin/sh\r\ntrue\r\n", true, "CRLF, line 1")]
    [InlineData("/app/link", "#!/usr/bin/env node\r\n", true, "CRLF, line 1")]
    [InlineData("./run", "#!/bin/sh\ntrue\r\n", true, "CRLF, line 2")]
    [InlineData("run", "#!/bin/sh\rtrue\r", true, "CR line endings")]
    [InlineData("run", "\uFEFF#!/bin/sh\r\n", true, "(BOM) and has Windows")]
    [InlineData("/usr/bin/env A=1 bash -euo pipefail run", "true\r\n", true, "CRLF")]
    [InlineData("/usr/bin/python3 run", "#!/usr/bin/python3\r\n", false, "CRLF")]
    [InlineData("run", "#!/bin/sh\ncat <<END\nGET / HTTP/1.0\r\nEND\n", false, "line 3")]
    [InlineData("run", "#!FOLDER/venv/bin/python\n", false, "put 'venv/bin/python' before")]
    public void Find_OfABrokenScript_NamesFileAndCause(string start, string text, bool isError, string cause)
    {
        Finding finding = Assert.Single(
            Find(start, Encoding.UTF8.GetBytes(text.Replace("FOLDER", _folder, StringComparison.Ordinal)))
        );
        Assert.Equal(isError, finding.IsError);
        Assert.StartsWith("'run' ", finding.Message, StringComparison.Ordinal);
        Assert.Contains(cause, finding.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("UTF-16", "\uFEFF")]
    [InlineData("UTF-16BE", "")]
    [InlineData("UTF-32", "\uFEFF")]
    public void Find_OfAWideEncoding_NamesIt(string encoding, string mark)
    {
        Finding finding = Assert.Single(Find("run", Encoding.GetEncoding(encoding).GetBytes(mark + "#!/bin/sh\n")));
        Assert.Contains($"{encoding[..6]}, so Linux cannot run it", finding.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("run", "#!/usr/bin/python3\nprint()\r\n")]
    [InlineData("run", "#!/usr/bin/perl -w\r\n")]
    [InlineData("run", "#!/bin/sh\nexit\n\0\r\n")]
    [InlineData("run", "\u007fELF\r\n")]
    [InlineData("/usr/bin/node run", "\uFEFFconsole.log()\r\n")]
    public void Find_OfAFileThatWorks_IsEmpty(string start, string text) =>
        Assert.Empty(Find(start, Encoding.UTF8.GetBytes(text)));

    private IEnumerable<Finding> Find(string start, byte[] content)
    {
        File.WriteAllBytes(Path.Combine(_folder, "run"), content);
        var manifest = new ReleaseManifest
        {
            Application = "web",
            Version = new(1, 0),
            Start = start.Split(' '),
            Links = [new("link", "run")],
        };
        return ScriptChecks.Find(_folder, manifest, ["run"], TestContext.Current.CancellationToken);
    }
}
