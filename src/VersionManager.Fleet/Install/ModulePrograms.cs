namespace VersionManager.Fleet.Install;

/// <summary>Finds the node programs that -DaemonPath and -GatewayPath name, or else the module's own.</summary>
internal sealed class ModulePrograms(string? daemonPath, string? gatewayPath, Action<string> verbose)
{
    // This assembly is in the module's bin/dependencies.
    private static readonly string Folder = Path.GetFullPath(
        "..",
        Path.GetDirectoryName(typeof(ModulePrograms).Assembly.Location)!
    );

    public bool OmitsGateway { get; init; }

    /// <summary>Reads the files. One that cannot be read causes an <see cref="InstallArgumentException"/>.</summary>
    /// <param name="isRequired">Whether a module without any daemon is such an error too.</param>
    public DaemonSource Load(bool isRequired)
    {
        if (daemonPath is not null)
            return DaemonSource.Of(LoadFiles(daemonPath));
        NodeArchitecture[] built = [.. NodeArchitecture.All.Where(architecture => File.Exists(PathFor(architecture)))];
        // Loading the usual one gives the error that names the missing file.
        if (isRequired && built.Length == 0)
            built = [NodeArchitecture.Amd64];
        return DaemonSource.OfModule(
            built.ToDictionary(known => known, known => LoadFiles(PathFor(known))),
            isExplicit: gatewayPath is not null
        );
    }

    private static string PathFor(NodeArchitecture architecture) => Path.Combine(Folder, architecture.Runtime, "vmproxy");

    private DaemonFiles LoadFiles(string daemon)
    {
        DaemonFile file = LoadFile(
            daemon,
            $"The daemon's file '{daemon}' cannot be read. Build the module with build.ps1, or give the file with -DaemonPath.",
            InstallArgument.Daemon
        );
        if (OmitsGateway)
            return new DaemonFiles(file, null);
        string gateway = gatewayPath ?? Path.Combine(Path.GetDirectoryName(daemon) ?? "", "vmgateway");
        if (gatewayPath is null && !File.Exists(gateway))
        {
            verbose($"There is no HTTP gateway at '{gateway}': none is installed.");
            return new DaemonFiles(file, null);
        }
        return new DaemonFiles(
            file,
            LoadFile(
                gateway,
                $"The gateway's file '{gateway}' cannot be read. "
                    + "Build the module with build.ps1, or give the file with -GatewayPath.",
                InstallArgument.Gateway
            )
        );
    }

    private static DaemonFile LoadFile(string path, string message, InstallArgument argument)
    {
        try
        {
            return DaemonFile.Load(path);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new InstallArgumentException(argument, path, new FileNotFoundException(message, error));
        }
    }
}
