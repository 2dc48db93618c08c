using System.Diagnostics;
using VersionManager.Contracts;
using VersionManager.Fleet.Install;
using VersionManager.Fleet.Inventories;
using VersionManager.Fleet.Releases;
using VersionManager.Fleet.Ssh;

namespace VersionManager.Fleet.Tests;

public sealed class FileLimitTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("vm-limit-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("hosts.csv", 16, typeof(NodeException))]
    [InlineData("hosts.yml", 16, typeof(NodeException))]
    [InlineData("in-a-folder.ini", 16, typeof(NodeException))]
    [InlineData(".releaseignore", 1, typeof(ReleaseException))]
    [InlineData("release.json", 32, typeof(ReleaseException))]
    [InlineData("publisher", 1, typeof(ReleaseException))]
    [InlineData("publisher.pub", 1, typeof(FileLimitException))]
    [InlineData("fleet.pem", 1, typeof(FileLimitException))]
    [InlineData("ssh_config", 16, typeof(FileLimitException))]
    [InlineData("known_hosts", 16, typeof(FileLimitException))]
    public async Task Read_HugeOrEndlessFile_NamesTheLimit(string name, int mebibytes, Type type)
    {
        string path = Path.Combine(_folder, name),
            expected = $"'{path}' is larger than the limit of {mebibytes} MiB.";
        using (FileStream huge = File.Create(path))
            huge.SetLength(200 << 20);
        Assert.Contains(expected, (await Assert.ThrowsAsync(type, () => ReadAsync(path))).Message, StringComparison.Ordinal);

        File.Delete(path);
        File.CreateSymbolicLink(path, "/dev/zero");
        Assert.Contains(expected, (await Assert.ThrowsAsync(type, () => ReadAsync(path))).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(InputFile.DefaultLimit)]
    public void Read_WithinTheLimit_ReturnsEverything(int length)
    {
        File.WriteAllBytes($"{_folder}/file", new byte[length]);

        Assert.Equal(length, InputFile.Read($"{_folder}/file").Length);
    }

    [Fact]
    public void Read_PipeWithoutAWriter_TimesOut()
    {
        using (Process mkfifo = Process.Start("mkfifo", [$"{_folder}/pipe"]))
            mkfifo.WaitForExit();

        FileLimitException error = Assert.Throws<FileLimitException>(() => InputFile.Read($"{_folder}/pipe", timeoutSeconds: 1));

        Assert.Contains("limit of 1 s", error.Message, StringComparison.Ordinal);
    }

    private async Task<object> ReadAsync(string path)
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        return Path.GetFileName(path) switch
        {
            ".releaseignore" => FolderScan.Entries(_folder, []).ToArray(),
            "release.json" => ReleaseFolder.Load(_folder),
            "publisher" => new ReleaseSigner(path).Sign([], cancellation),
            "publisher.pub" => AllowedSigners.Load([path]),
            "fleet.pem" => FleetKeys.Load([path]),
            "ssh_config" => await new SshResolver(path).ResolveAsync("n1", null, null, cancellation),
            "known_hosts" => KnownHosts.Load([path]),
            "in-a-folder.ini" => await new InventoryReader(_folder, _ => { }).ReadAsync(_folder, cancellation),
            _ => await new InventoryReader(_folder, _ => { }).ReadAsync(path, cancellation),
        };
    }
}
