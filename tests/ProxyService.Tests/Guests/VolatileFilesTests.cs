using System.Diagnostics;
using VersionManager.Guests.Launch;
using VersionManager.Kernel.Files;

namespace VersionManager.ProxyService.Tests.Guests;

public sealed class VolatileFilesTests : IDisposable
{
    private readonly string _layers = Directory.CreateTempSubdirectory("vmlayers").FullName;

    public VolatileFilesTests()
    {
        Directory.CreateDirectory($"{_layers}/0");
        File.CreateSymbolicLink($"{_layers}/0/mount", "/");
    }

    public void Dispose() => Directory.Delete(_layers, recursive: true);

    [Theory]
    [InlineData("tmp/photo.jpg", "/tmp")]
    [InlineData("tmp/uploads/a tmp/uploads/1/b 0/upper/srv/.a", "/srv /tmp/uploads")]
    [InlineData("0/upper/tmp/a 0/upper/var/tmp/a", "/tmp /var/tmp")]
    [InlineData("0/upper/a/.next/a 0/upper/a/log/a 0/upper/a/tmp/a 0/upper/a/up/a", "/a/up /a/.next /a/log")]
    [InlineData("tmp/hsperfdata_web/7 tmp/node-compile-cache/a tmp/.dotnet/shm/a tmp/pymp-x/a tmp/app.pid tmp/cache/a", "")]
    [InlineData("run/a 0/upper/run/a 0/upper/var/cache/a 0/upper/usr/__pycache__/a", "")]
    [InlineData("tmp/postgresql/log 0/upper/srv/a", "/srv", true)]
    public void FindFolders_WrittenFiles_NamesThoseWithData(string files, string expected, bool isRecipe = false)
    {
        Write(files);

        Assert.Equal(expected, string.Join(' ', VolatileFiles.FindFolders(_layers, default, isRecipe)));
        Assert.Empty(VolatileFiles.FindFolders(_layers, DateTimeOffset.MaxValue, isRecipe));
    }

    [Theory]
    [InlineData("app/tmp/cache/a app/.next/server/a root/.npm/a var/lib/php/sessions/a app/storage/framework/views/a", false)]
    [InlineData("app/debug.log app/server.pid root/.bash_history app/lib/a.pyc app/.parcel-cache/a run/a", false)]
    [InlineData("home/node/.n8n/database.sqlite", true)]
    [InlineData("srv/level/000003.log", true)]
    [InlineData("srv/catalogs/a", true)]
    public void FindFolders_FilesOfAnApplication_AreDataUnlessTheirNamesSayOtherwise(string files, bool isData)
    {
        foreach (string file in files.Split(' '))
        {
            Write($"0/upper/{file}");

            Assert.Equal(isData, !VolatileFiles.FindFolders(_layers, default, isRecipe: false).All(VolatileFiles.IsDisposable));
        }
    }

    [Fact]
    public void Save_LayersOfARecipe_CopiesTheDataThatFits()
    {
        Write("0/upper/srv/up/a 0/upper/srv/up/b/c 0/upper/srv/cache/a tmp/a");
        File.WriteAllText($"{_layers}/0/upper/srv/up/large", new string('a', 100));
        File.CreateSymbolicLink($"{_layers}/0/upper/srv/up/link", $"{_layers}/tmp");
        using var held = new HeldFiles(FolderHandle.Open(_layers)!) { IsRecipe = true };

        Assert.Equal((2, 1), held.Save(default, $"{_layers}/saved", maximalBytes: 50));

        Assert.Equal(
            [$"{_layers}/saved/srv/up/a", $"{_layers}/saved/srv/up/b/c"],
            Directory.GetFiles($"{_layers}/saved", "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
        );
    }

    [Fact]
    public void Save_NameThatIsNotUtf8_CountsItAndCopiesTheOthers()
    {
        Write("0/upper/srv/up/a 0/upper/srv/up/z");
        Shell("echo data >\"$(printf 'caf\\351')\"");
        using var held = new HeldFiles(FolderHandle.Open(_layers)!);
        try
        {
            Assert.Equal((2, 1), held.Save(default, $"{_layers}/saved", maximalBytes: 50));
        }
        finally
        {
            Shell("rm caf*");
        }

        void Shell(string command)
        {
            using Process shell = Process.Start("/bin/sh", ["-c", $"cd \"$0\" && {command}", $"{_layers}/0/upper/srv/up"]);
            shell.WaitForExit();
        }
    }

    [Fact]
    public void Save_LayerThatIsALink_IsNotFollowed()
    {
        Write("host/upper/srv/a");
        File.CreateSymbolicLink($"{_layers}/host/mount", "/");
        Directory.CreateSymbolicLink($"{_layers}/9", $"{_layers}/host");
        using var held = new HeldFiles(FolderHandle.Open(_layers)!);

        Assert.Equal((0, 0), held.Save(default, $"{_layers}/saved", maximalBytes: 50));
    }

    [Fact]
    public void FindFolders_Links_AreNotFollowed()
    {
        Write("host/a tmp/app.pid");
        File.CreateSymbolicLink($"{_layers}/tmp/upper", $"{_layers}/host");
        File.CreateSymbolicLink($"{_layers}/tmp/mount", $"{_layers}/host/a");

        Assert.Empty(VolatileFiles.FindFolders(_layers, default, isRecipe: false));
    }

    [Fact]
    public void FindFolders_TooManyEntries_Stops()
    {
        Write("tmp/a/b/c");

        Assert.Single(VolatileFiles.FindFolders(_layers, default, isRecipe: false, entries: 3));
        Assert.Empty(VolatileFiles.FindFolders(_layers, default, isRecipe: false, entries: 2));
    }

    private void Write(string files)
    {
        foreach (string path in files.Split(' ').Select(file => Path.Combine(_layers, file)))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, "data");
        }
    }
}
