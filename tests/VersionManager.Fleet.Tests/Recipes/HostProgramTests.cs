using System.Diagnostics;
using VersionManager.Fleet.Recipes;

namespace VersionManager.Fleet.Tests.Recipes;

public sealed class HostProgramTests : IDisposable
{
    private const string Call = "sh \"$vmrecipe\"";
    private readonly string _folder = Directory.CreateTempSubdirectory("vm 'host $x-").FullName;
    private readonly HostProgram _program;

    public HostProgramTests()
    {
        File.WriteAllText(Upload, "echo ran");
        _program = new HostProgram(Cache, new RecipeFile("vmrecipe", File.ReadAllBytes(Upload)).Sha256);
    }

    private string Upload => $"{_folder}/upload";

    private string Cache => $"{_folder}/cache";

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Install_KeepsTheProgramForLaterPhases_AndDeletesUnusedOnes()
    {
        Assert.StartsWith(HostProgram.Missing, Run(_program.Find + Call));
        File.Copy(Upload, $"{Directory.CreateDirectory(Cache).FullName}/old");
        File.SetLastWriteTimeUtc($"{Cache}/old", DateTime.UtcNow.AddDays(-40));

        Assert.Equal("", Run(_program.Install(Upload)));
        File.Delete(Upload);

        Assert.Equal("ran\n", Run(_program.Find + Call));
        Assert.Single(Directory.GetFiles(Cache));
    }

    [Fact]
    public void Install_WithoutOpenssl_UsesSha256sum() =>
        Assert.Equal("ran\n", Run("openssl() { return 127; }\n" + _program.Install(Upload) + _program.Find + Call));

    [Fact]
    public void Install_OfAnotherFile_RunsAndKeepsNothing()
    {
        File.AppendAllText(Upload, " again");

        Assert.Equal("The upload of vmrecipe is damaged.\n", Run(_program.Install(Upload) + _program.Find + Call));
        Assert.Empty(Directory.GetFiles(Cache));
    }

    private static string Run(string script)
    {
        using Process bash = Process.Start(
            new ProcessStartInfo("bash", ["-c", $"exec 2>&1\n{script}"]) { RedirectStandardOutput = true }
        )!;
        return bash.StandardOutput.ReadToEnd();
    }
}
