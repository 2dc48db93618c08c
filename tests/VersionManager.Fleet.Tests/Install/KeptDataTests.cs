using System.Diagnostics;
using VersionManager.Fleet.Install;

namespace VersionManager.Fleet.Tests.Install;

public sealed class KeptDataTests : IDisposable
{
    private readonly DirectoryInfo _host = Directory.CreateTempSubdirectory("vm-kept a'b$c-");

    public void Dispose() => _host.Delete(recursive: true);

    [Theory]
    [InlineData("ccea9d24", "store", "REGION TOKEN")]
    [InlineData("ccea9d24", "stor", "")]
    [InlineData("none", "store", "")]
    public void SettingNamesScript_OfAStoredFile_PrintsOnlyNames(string release, string application, string names)
    {
        string script = KeptData.SettingNamesScript(Checkout.PathOf($"tests/StoredFiles/{release}"), application);

        using Process shell = Process.Start(
            new ProcessStartInfo("sh", ["-ec", script]) { RedirectStandardOutput = true, RedirectStandardError = true }
        )!;

        Assert.Equal(names, shell.StandardOutput.ReadToEnd().Replace('\n', ' ').Trim());
    }

    [Theory]
    [InlineData("1.0", "")]
    [InlineData("2.0", "2.0")]
    [InlineData(null, "2.0 3.0")]
    [InlineData("2.0", "2.0 4.0", "other")]
    public void Script_KeepsTheDataThatMayHaveReplacedTheOperatorsFolder(string? active, string kept, string? imported = null)
    {
        string state = _host.FullName + "/vmproxy";
        File.CreateSymbolicLink(Directory.CreateDirectory(state + "/guests/db/1.0/state").FullName + "/0", "/var/lib/db");
        foreach (string version in new[] { "db/2.0", "db/3.0", "other/4.0" })
            File.WriteAllText(Directory.CreateDirectory($"{state}/guests/{version}/state/0").FullName + "/file", version[^3..]);
        File.WriteAllLines(
            Directory.CreateDirectory(state + "/state").FullName + "/handovers.json",
            ["\"application\": \"other\"", "\"origins\": [", $"\"application\": \"{imported}\""]
        );
        Dictionary<string, Version> known = active is null ? [] : new() { ["db"] = Version.Parse(active) };

        using Process shell = Process.Start(
            new ProcessStartInfo("sh", ["-ec", KeptData.Script(state, keepsAll: false, known)]) { RedirectStandardOutput = true }
        )!;
        string[] lines = shell.StandardOutput.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries);
        shell.WaitForExit();
        Directory.Delete(state, recursive: true);

        Assert.Equal(0, shell.ExitCode);
        Assert.Equal(kept, string.Join(' ', lines.Skip(1).Select(line => File.ReadAllText(line.Split('\t')[1] + "/file"))));
    }
}
