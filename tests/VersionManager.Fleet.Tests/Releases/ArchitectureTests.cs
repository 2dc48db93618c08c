using System.Diagnostics;
using System.Formats.Tar;
using System.Text.RegularExpressions;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Fleet.Releases;

namespace VersionManager.Fleet.Tests.Releases;

public sealed partial class ArchitectureTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("vm-architecture-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("/bin/true")]
    [InlineData("/bin/bash")]
    [InlineData("/usr/bin/ssh-keygen")]
    public void Read_OfASystemProgram_AgreesWithReadelf(string path)
    {
        using Process readelf = Process.Start(new ProcessStartInfo("readelf", ["-V", path]) { RedirectStandardOutput = true })!;
        Version needed = Need().Matches(readelf.StandardOutput.ReadToEnd()).Max(match => Version.Parse(match.Groups[1].Value))!;
        using FileStream file = File.OpenRead(path);

        ElfProgram program = ElfProgram.Read(file)!;

        Assert.NotNull(program.Architecture);
        Assert.Equal(needed, program.Glibc);
    }

    [Theory]
    [InlineData("arm64", null, true)]
    [InlineData("arm64", "arm64", false)]
    [InlineData("amd64", "arm64", true)]
    [InlineData("amd64", null, false)]
    [InlineData("script", "arm64", false)]
    [InlineData("i386", "amd64", false)]
    public void RequireFit_StartProgram_IsRefusedOnAnotherArchitecture(string program, string? node, bool refused)
    {
        // The copy is executable, and stays so.
        File.Copy("/bin/true", Path.Combine(_folder, "run"));
        File.WriteAllBytes(Path.Combine(_folder, "run"), Program(program));
        // Not named by a command, so a script may choose it on other nodes.
        File.WriteAllBytes(Path.Combine(_folder, "other"), Program(node == "arm64" ? "amd64" : "arm64"));

        Assert.Equal(refused, Publish(node, root: null)?.Contains($"'run' (start) is built for {program}") ?? false);
    }

    [Theory]
    [InlineData("script arm64 arm64", true)]
    [InlineData("arm64 amd64", false)]
    [InlineData("script", false)]
    public void RequireFit_RootArchive_IsRefusedIfNoProgramFits(string programs, bool refused)
    {
        using (TarWriter archive = new(File.Create(Path.Combine(_folder, "root.tar"))))
        {
            foreach (string program in programs.Split(' '))
                archive.WriteEntry(
                    new PaxTarEntry(TarEntryType.RegularFile, "bin/" + program)
                    {
                        Mode = UnixFileMode.UserExecute,
                        DataStream = new MemoryStream(Program(program)),
                    }
                );
        }

        Assert.Equal(refused, Publish("amd64", "root.tar")?.Contains("'root.tar' are built for arm64") ?? false);
    }

    /// <returns>The error's message; null if the node may have the release.</returns>
    private string? Publish(string? architecture, string? root)
    {
        ReleaseManifest manifest = new()
        {
            Application = "web",
            Version = new Version(1, 0),
            Start = [root is null ? "run" : "/bin/script"],
            Root = root,
        };
        ReleaseFolder release = new ReleaseBuilder(_folder).Build(manifest, TestContext.Current.CancellationToken);
        NodeInfo node = new("f00d", "n", "192.0.2.7", "eth0", "0.7.0", default, 0, []) { Architecture = architecture };
        Exception? error = Record.Exception(() => new ReleasePublisher(release).RequireFit("n", node));
        if (error is not null)
            Assert.Equal(NodeErrorKind.UnsupportedNode, Assert.IsType<NodeException>(error).Kind);
        return error?.Message;
    }

    private static byte[] Program(string kind)
    {
        if (kind == "script")
            return "#!/bin/sh\n"u8.ToArray();
        byte[] program = File.ReadAllBytes("/bin/true");
        program[18] = (byte)(NodeArchitecture.Find(kind)?.ElfMachine ?? 3);
        return program;
    }

    [GeneratedRegex(@"Name: GLIBC_(\d+\.\d+)")]
    private static partial Regex Need();
}
