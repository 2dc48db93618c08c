using System.Management.Automation;
using System.Management.Automation.Language;
using VersionManager.Contracts.Releases;
using VersionManager.Fleet;
using VersionManager.Fleet.Deployments;

namespace VersionManager.Cmdlets;

/// <summary>Writes the deployment file of a web application, for Invoke-AppUpgrade.</summary>
/// <remarks>It also creates a signing key and a fleet key, unless they exist. It contacts no node. Edit the file for other
/// options: see docs/reference/deployment-file.md.</remarks>
/// <example>
/// <code>New-AppDeployment ./blog n1, n2 -Start /usr/bin/node, server.js -Port 3000</code>
/// <para>Writes blog/deploy.psd1 for a program that listens on port 3000. Clients will reach it on port 80 of both hosts.</para>
/// </example>
[Cmdlet(VerbsCommon.New, "AppDeployment", SupportsShouldProcess = true, DefaultParameterSetName = nameof(Start))]
[OutputType(typeof(FileInfo))]
public sealed class NewAppDeploymentCommand : VmCmdlet
{
    /// <summary>The application's folder, which gets deploy.psd1, or the path of a .psd1 file.</summary>
    [Parameter(Mandatory = true, Position = 0)]
    [ValidateNotNullOrEmpty]
    public string Path { get; set; } = "";

    /// <summary>The hosts, as for Connect-VmNode.</summary>
    [Parameter(Mandatory = true, Position = 1)]
    [ArgumentCompleter(typeof(NodeCompleter))]
    [ValidateNotNullOrEmpty]
    [ValidatePattern(@"^[^\s,]+$")]
    public string[] HostName { get; set; } = [];

    /// <summary>The program, absolute or relative to the release, and its arguments.</summary>
    [Parameter(Mandatory = true, ParameterSetName = nameof(Start))]
    [ValidateNotNullOrEmpty]
    [TextTransformation]
    public string[] Start { get; set; } = [];

    /// <summary>A container image to run, as for New-AppRelease. A path is relative to the deployment file.</summary>
    [Parameter(Mandatory = true, ParameterSetName = nameof(Image))]
    [ValidateNotNullOrEmpty]
    public string? Image { get; set; }

    /// <summary>The application's name. The default is the folder's name in lower case.</summary>
    [Parameter]
    [ArgumentCompleter(typeof(ApplicationCompleter))]
    [ValidateNotNullOrEmpty]
    public string? Application { get; set; }

    /// <summary>The folder to ship, relative to the deployment file. The default is the file's own, or .release with
    /// -Image.</summary>
    [Parameter]
    [ValidateNotNullOrEmpty]
    public string? ReleasePath { get; set; }

    /// <summary>The port on which the program serves HTTP. The default is 8080.</summary>
    [Parameter]
    [ValidateRange(1, 65535)]
    [NumberTransformation]
    public int Port { get; set; } = 8080;

    /// <summary>The nodes' port for clients. The default is 80.</summary>
    [Parameter]
    [ValidateRange(1, 65535)]
    [NumberTransformation]
    public int ListenPort { get; set; } = 80;

    /// <summary>The folder for the keys vm-publisher and vm-fleet.pem. The default is ~/.ssh.</summary>
    [Parameter]
    [ValidateNotNullOrEmpty]
    public string KeyFolder { get; set; } = "~/.ssh";

    /// <summary>Replaces an existing deployment file. Keys are never replaced.</summary>
    [Parameter]
    public SwitchParameter Force { get; set; }

    /// <inheritdoc/>
    protected override void ProcessRecord()
    {
        string path = SessionState.Path.GetUnresolvedProviderPathFromPSPath(Path),
            keys = SessionState.Path.GetUnresolvedProviderPathFromPSPath(KeyFolder);
        var file = new FileInfo(DeploymentFile.Find(path) ?? System.IO.Path.Combine(path, DeploymentFile.DefaultName));
        string application = Application ?? string.Join('-', file.Directory!.Name.ToLowerInvariant().Split('.', '_', ' '));
        if (ReleaseRules.Application(application) is { } fault)
            RefuseArgument($"-Application: {fault}", "InvalidDeploymentFile", ErrorCategory.InvalidArgument, application);
        if (file.Exists && !Force)
            RefuseArgument(
                $"'{file}' exists. Edit it, or replace it with -Force.",
                "DeploymentFileExists",
                ErrorCategory.ResourceExists,
                path
            );
        WarnOfCommandLine(nameof(Start), Start);
        if (!ShouldProcess(file.FullName, $"Write the deployment file, and create missing keys in {keys}"))
            return;
        try
        {
            file.Directory!.Create();
            DeploymentKeys.Ensure(keys, key => WriteHost($"Created {key}. Back it up, and keep it out of version control."));
            bool isRelative = !KeyFolder.StartsWith('~') && !System.IO.Path.IsPathRooted(KeyFolder);
            string written = isRelative ? System.IO.Path.GetRelativePath(file.DirectoryName!, keys) : KeyFolder;
            File.WriteAllText(file.FullName, Content(application, written.TrimEnd('/', '\\')));
            WriteObject(InvokeProvider.Item.Get([file.FullName], force: true, literalPath: true)[0]);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ReleaseException)
        {
            WriteError(new ErrorRecord(error, "DeploymentFileNotWritten", ErrorCategory.WriteError, path));
        }
    }

    private static string Quote(params string[] items) =>
        string.Join(", ", items.Select(item => $"'{CodeGeneration.EscapeSingleQuotedStringContent(item)}'"));

    private string Content(string application, string keys) =>
        $$"""
            # Deploy with: Invoke-AppUpgrade FOLDER -Version 1.0
            @{
                Application = {{Quote(application)}}

                # Parameters of Connect-VmNode.
                Nodes       = @{ HostName = {{Quote(HostName)}} }

                # Parameters of Install-VmNode, for hosts without the daemon.
                Install     = @{
                    InstallDependencies = $true
                    FleetKey            = {{Quote($"{keys}/{DeploymentKeys.FleetKey}")}}
                    AllowedSigner       = {{Quote($"{keys}/{DeploymentKeys.Publisher}.pub")}}
                }

                # Parameters of New-AppRelease. The program must listen on 0.0.0.0, on the upstream port.
                Release     = @{
                    Path       = {{Quote(ReleasePath ?? (Image is null ? "." : ".release"))}}
                    {{(
                Image is null ? $"Start      = {Quote(Start)}" : $"Image      = {Quote(Image)}"
            )}}
                    Strategy   = 'Single'
                    Gateway    = @{ listen = 'tcp/{{ListenPort}}'; upstream = {{Port}} }
                    SigningKey = {{Quote($"{keys}/{DeploymentKeys.Publisher}")}}
                    # HealthHook = '/usr/bin/curl', '-fsS', 'http://localhost:{{Port}}/'
                    # Asset    = @{ '/assets' = 'public/assets' }

                    # All versions on a host share the State folders, which by default are an image's volumes.
                    SharedState = $true
                    # State     = 'uploads'    # the application's other files are read-only
                    # Scratch   = 'tmp', 'log'    # writable, and empty at each start; these two are found by themselves
                }

                # Environment variables. Secrets are names only: values come from $env:{{DesiredState.SecretPrefix}}NAME.
                Settings    = @{}
                Secrets     = @()

                # Parameters of Invoke-AppUpgrade.
                Rollout     = @{
                    Keep = 2
                    # MinimumSample = 50    # pauses the rollout if the site has too little traffic
                }
            }

            """;
}
