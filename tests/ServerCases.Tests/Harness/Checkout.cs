namespace VersionManager.ServerCases.Harness;

/// <summary>Files of the repository and of its build.</summary>
public static class Checkout
{
    private static readonly string Root = FindRoot();

    /// <summary>The folder of the <c>vmrecipe</c> under test: that of the last build, or of VMRECIPE_PATH.</summary>
    public static string RecipeProgramFolder
    {
        get
        {
            string program = Environment.GetEnvironmentVariable("VMRECIPE_PATH") ?? PathOf("out/vmproxy/vmrecipe");
            return File.Exists(program)
                ? Path.GetDirectoryName(Path.GetFullPath(program))!
                : throw new FileNotFoundException($"{program} does not exist. Make it with: ./build.sh build");
        }
    }

    public static string PathOf(string relative) => Path.Join(Root, relative);

    /// <summary>A file or folder of this project, such as <c>cases/redis</c>.</summary>
    public static string OwnPath(string relative) => PathOf($"tests/ServerCases.Tests/{relative}");

    private static string FindRoot()
    {
        for (DirectoryInfo? folder = new(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
        {
            if (File.Exists(Path.Join(folder.FullName, "VersionManager.slnx")))
                return folder.FullName;
        }
        throw new DirectoryNotFoundException($"{AppContext.BaseDirectory} is not in a checkout.");
    }
}
