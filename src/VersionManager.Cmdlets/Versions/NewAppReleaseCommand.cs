using System.Collections;
using System.Management.Automation;
using VersionManager.Contracts;
using VersionManager.Contracts.Releases;
using VersionManager.Fleet;
using VersionManager.Fleet.Building;
using VersionManager.Fleet.Recipes;
using VersionManager.Fleet.Releases;

namespace VersionManager.Cmdlets;

/// <summary>Makes a release of a folder: writes <c>release.json</c> with its command line and every file's SHA-256.</summary>
/// <example>
/// <code>New-AppRelease ./build/2.0 -Application sourcerouter -Version 2.0 -Start ./sourcerouter -Port tcp/7000</code>
/// <para>Describes a folder as a release: writes release.json with every file's size and SHA-256.</para>
/// </example>
/// <example>
/// <code>New-AppRelease ./build/2.0 sourcerouter 2.0 ./sourcerouter -Port tcp/7000 -SigningKey ~/.ssh/publisher</code>
/// <para>Also signs the release. Nodes installed with -AllowedSigner run it only if they list this key.</para>
/// </example>
/// <example>
/// <code>New-AppRelease ./web/1.0 web 1.0 -Image nginx.tar</code>
/// <para>Makes a release of a container image, which 'docker save nginx:1.27 -o nginx.tar' has written. The image supplies the
/// command, the user and the ports.</para>
/// </example>
/// <example>
/// <code>
/// New-AppRelease ./store/2.0 -Application store -Version 2.0 -Predecessor 1.0 -Start ./store -State /var/lib/store `
///     -MigrateHook ./store, migrate -Gateway @{ listen = 'tcp/8080'; upstream = 7002 }
/// </code>
/// <para>Describes a release with state that is migrated, whose clients come through the gateway on port 8080 of every
/// node.</para>
/// </example>
/// <example>
/// <code>New-AppRelease ./cache/2.0 cache 2.0 -Recipe redis -MigrationStart Manual</code>
/// <para>Makes a Redis release from the recipe. Once published, it waits for Switch-AppVersion.</para>
/// </example>
/// <example>
/// <code>New-AppRelease ./db-17 db 17.0 -From ./db-15.18 -Distribution trixie -BuildNode n1 -MigrationStart Manual</code>
/// <para>Makes the successor of an imported database from Debian 13's packages: see docs/guides/debian-upgrade.md.</para>
/// </example>
/// <example>
/// <code>
/// New-AppRelease ./store/2.0 store 2.0 ./store -Port tcp/7002 -State /var/lib/store -Strategy Cutover `
///     -MigrateHook ./store, copy -ReverseHook ./store, copy -MaxPause 2s
/// </code>
/// <para>Makes a cutover release with your own hooks: see docs/reference/cutover-hooks.md.</para>
/// </example>
[Cmdlet(VerbsCommon.New, "AppRelease", SupportsShouldProcess = true, DefaultParameterSetName = OfFiles)]
[OutputType(typeof(AppRelease))]
public sealed partial class NewAppReleaseCommand : VmCmdlet
{
    private const string OfFiles = "Files",
        OfImage = "Image",
        OfRecipe = "Recipe",
        OfDistribution = "Distribution";

    /// <summary>The folder with the application's files, symbolic links and empty folders. With -Recipe or -Image, it
    /// is created if it is missing.</summary>
    [Parameter(Mandatory = true, Position = 0, ValueFromPipelineByPropertyName = true)]
    [ValidateNotNullOrEmpty]
    [TextTransformation]
    [LocalPath]
    public string Path { get; set; } = "";

    /// <summary>The application: lower-case letters, digits and hyphens, beginning with a letter, at most 32.</summary>
    [Parameter(Mandatory = true, Position = 1, ValueFromPipelineByPropertyName = true)]
    [ArgumentCompleter(typeof(ApplicationCompleter))]
    [ValidateNotNullOrEmpty]
    public string Application { get; set; } = "";

    /// <summary>The version, such as <c>2.0</c> or <c>v1.2.3</c>.</summary>
    [Parameter(Mandatory = true, Position = 2, ValueFromPipelineByPropertyName = true)]
    [VersionTransformation]
    public Version Version { get; set; } = new();

    /// <summary>The application's command line: the program, absolute or relative to the release, and its arguments. A container
    /// image or a recipe has one. Otherwise it is required, unless the release has only a -Worker.</summary>
    [Parameter(Position = 3, ValueFromPipelineByPropertyName = true, ParameterSetName = OfFiles)]
    [Parameter(Position = 3, ValueFromPipelineByPropertyName = true, ParameterSetName = OfImage)]
    [Parameter(Position = 3, ValueFromPipelineByPropertyName = true, ParameterSetName = OfRecipe)]
    [ValidateNotNullOrEmpty]
    [TextTransformation]
    public string[] Start { get; set; } = [];

    /// <summary>
    /// A container image for Linux: a registry reference with a tag or digest, such as ghcr.io/acme/shop:2.0, or a tar archive or
    /// folder from 'docker save', 'podman save' or 'skopeo copy'. A reference is pulled with your Docker credentials, and its
    /// digest is recorded. The image's files become the guest's root, as root.tar in the folder. It also supplies the default
    /// command line, user, variables, ports, state folders (its volumes), working folder and health check.
    /// </summary>
    [Parameter(Mandatory = true, ValueFromPipelineByPropertyName = true, ParameterSetName = OfImage)]
    [ValidateNotNullOrEmpty]
    [LocalPath(OrName = true)]
    public string Image { get; set; } = "";

    /// <summary>The architecture of the nodes that will run the image: amd64 (the default) or arm64. It selects among the
    /// platforms of a multi-platform image.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true, ParameterSetName = OfImage)]
    [ValidateSet("amd64", "arm64")]
    public string Architecture { get; set; } = NodeArchitecture.Amd64.Name;

    /// <summary>
    /// A recipe that supplies the start command, ports, state folders and cutover hooks of a program: postgresql, mysql, redis or
    /// etcd.
    /// Its scripts are copied to the subfolder 'recipe'. Other parameters override its defaults, and -Environment adds to them.
    /// </summary>
    [Parameter(Mandatory = true, ParameterSetName = OfRecipe)]
    [Parameter(ParameterSetName = OfImage)]
    [ArgumentCompleter(typeof(RecipeCompleter))]
    [ValidateNotNullOrEmpty]
    public string? Recipe { get; set; }

    /// <summary>Free text that views show beside the version, such as <c>1.2.3-rc1</c> or a commit hash: one line of at most
    /// 128 characters. Only the version identifies and orders releases.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [TextTransformation]
    public string? Label { get; set; }

    /// <summary>The previous version. The migrate hook reads its state if no older version is running.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [VersionTransformation]
    public Version? Predecessor { get; set; }

    /// <summary>The user that runs the application. It must exist on the node or in the image. By default, each application
    /// gets its own unprivileged user. A recipe or an image has its own default, and -Root has <c>root</c>.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [ValidateNotNullOrEmpty]
    [TextTransformation]
    public string? User { get; set; }

    /// <summary>Environment variables for the application and its hooks.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [TextTransformation]
    public IDictionary? Environment { get; set; }

    /// <summary>The working directory of the application and its hooks, in the guest. The default is the image's, or
    /// -GuestPath.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [ValidateNotNullOrEmpty]
    public string? WorkingFolder { get; set; }

    /// <summary>The path of the release's files in the guest. The default is <c>/app</c>, or <c>/vm-release</c> with an
    /// image.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [ValidateNotNullOrEmpty]
    public string? GuestPath { get; set; }

    /// <summary>The guest's root file system: a tar archive in the folder, such as <c>docker export</c> writes. Without one, the
    /// guest sees the programs and libraries of its node.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true, ParameterSetName = OfFiles)]
    [Parameter(ValueFromPipelineByPropertyName = true, ParameterSetName = OfRecipe)]
    [ValidateNotNullOrEmpty]
    public string? Root { get; set; }

    /// <summary>The ports whose traffic is routed by version, such as <c>tcp/7000</c>, or ranges of them, such as
    /// <c>tcp/7000-7010</c>.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [PortRangeTransformation]
    public ManagedPort[]? Port { get; set; }

    /// <summary>Ports at which the application reaches other programs of its node, such as a database's <c>tcp/5432</c>: at
    /// 127.0.0.1 and at the node's address.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [PortRangeTransformation]
    public ManagedPort[]? HostPort { get; set; }

    /// <summary>State folders: absolute paths in the guest whose contents are kept when it stops.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    public string[]? State { get; set; }

    /// <summary>All versions on a node share the state folders, as uploads need. A folder may then be inside -GuestPath, or
    /// relative to the working folder. Without this, each version starts with its own.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    public SwitchParameter SharedState { get; set; }

    /// <summary>Writable folders for pid files, caches and logs, absolute or relative to the working folder. Each version has its
    /// own, without files at each start. The default is the application's tmp and log folders; <c>@()</c> means none.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    public string[]? Scratch { get; set; }

    /// <summary>The kind of guest: Namespace (a container, the default) or Uml (User-mode Linux, with its own kernel).</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    public Isolation Isolation { get; set; }

    /// <summary>The guest's memory limit, such as <c>256M</c> or <c>256MB</c>.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [MemoryTransformation]
    [ValidateNotNullOrEmpty]
    public string? Memory { get; set; }

    /// <summary>The guest's CPU limit in cores, such as 0.5 or 2. Requires the isolation Namespace.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [ValidateRange(0.01, 1024.0)]
    [NumberTransformation]
    public double? Cpus { get; set; }

    /// <summary>The signal that stops the application, such as <c>SIGQUIT</c>. The default is the image's, or SIGTERM.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [ValidateNotNullOrEmpty]
    public string? StopSignal { get; set; }

    /// <summary>Makes writes fail outside state folders, shared folders, /tmp, /run and /dev/shm. Without it, such files are lost
    /// when the guest stops. A recipe turns it on, unless you give -Start.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    public SwitchParameter ReadOnlyRoot { get; set; }

    /// <summary>Clients that connect to 127.0.0.1 on the node reach 127.0.0.1 in the guest, and appear as 127.0.0.1. The
    /// application may then listen on loopback only. A recipe's default does not apply with -Isolation Uml, or with a -Start
    /// that does not name recipe/start.sh; for MySQL, with any -Start.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    public SwitchParameter LoopbackClients { get; set; }

    /// <summary>The application becomes healthy only together with its peers, as with a quorum: nodes announce the version as
    /// soon as it listens on its ports.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    public SwitchParameter Clustered { get; set; }

    /// <summary>How clients move to this version. With Single, each request goes to one version: choose it for a shared
    /// database. With Cutover, clients are paused while the last writes are copied. The default is Single with the HTTP
    /// gateway. Without one, new connections move while both versions accept clients.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    public ReleaseStrategy? Strategy { get; set; }

    /// <summary>Puts the HTTP gateway in front of the application. The keys are those of docs/reference/gateway.md, of which
    /// <c>listen</c> and <c>upstream</c> are required.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [TextTransformation(Entry = "program")]
    public IDictionary? Gateway { get; set; }

    /// <summary>The time after which nodes refuse to install the release. By default it never expires.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [DateTransformation]
    public DateTimeOffset? Expires { get; set; }

    /// <summary>The SSH key that signs the release: a private key without a passphrase, or any key whose private half is in the
    /// SSH agent. OpenSSH's ssh-keygen writes the signature to <c>release.json.sig</c>.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [ValidateNotNullOrEmpty]
    [LocalPath]
    public string? SigningKey { get; set; }

    /// <summary>Files and folders to leave out, as gitignore patterns such as <c>*.log</c> or <c>/tests/</c>. They take
    /// precedence over those in <c>.releaseignore</c> files. Repositories and .env files are left out unless a pattern such as
    /// <c>!.env</c> names them.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [SupportsWildcards]
    [TextTransformation]
    public string[]? Exclude { get; set; }

    /// <summary>Replaces an existing <c>release.json</c>, and its signature.</summary>
    [Parameter]
    public SwitchParameter Force { get; set; }

    /// <inheritdoc/>
    protected override void ProcessRecord()
    {
        string folder = SessionState.Path.GetUnresolvedProviderPathFromPSPath(Path);
        // With a distribution, the question names the packages, which only the node knows.
        if (
            ParameterSetName != OfDistribution
            && !ShouldProcess(
                System.IO.Path.Combine(folder, WellKnown.ManifestName),
                $"Write the release of {Application} {Version}"
            )
        )
            return;
        ReleaseRequest request = ToRequest(this, MyInvocation.BoundParameters);
        try
        {
            if (Make(request, folder, this, ParameterSetName == OfDistribution ? InstallDistribution : null) is not { } release)
                return;
            UnfinishedMarker.Remove(folder);
            WriteObject(AppRelease.Of(release.Manifest, folder, release.Signature is not null));
        }
        catch (NodeException error)
        {
            WriteError(ErrorRecords.Of(error, BuildNode[0].Name));
        }
    }

    /// <summary>Makes a release with the caller's progress display. Returns null after an error, which it writes.</summary>
    internal static ReleaseFolder? Make(
        ReleaseRequest request,
        string folder,
        VmCmdlet caller,
        Func<string, Recipe?>? distribution = null
    )
    {
        caller.Progress.Begin($"Making the release of {request.Application} {request.Version}", 1);
        try
        {
            return new ReleaseMaker(request, folder, caller.Cancellation)
            {
                Resolve = path => LocalPath(caller, path),
                Progress = (status, done) => caller.Progress.Report(folder, status, done),
                Warn = caller.WriteWarning,
                Note = note => caller.WriteHost(note),
                Verbose = caller.WriteVerbose,
            }.Make(distribution);
        }
        catch (ReleaseFormatException error)
        {
            caller.WriteError(
                new ErrorRecord(error, nameof(ReleaseErrorKind.InvalidRelease), ErrorCategory.InvalidData, request.Gateway)
            );
        }
        catch (Exception error) when (error is ReleaseException or IOException or UnauthorizedAccessException)
        {
            caller.WriteError(ErrorRecords.OfRelease(error, folder));
        }
        finally
        {
            caller.Progress.End();
        }
        return null;
    }

    private static string LocalPath(VmCmdlet caller, string path)
    {
        try
        {
            return caller.FullPathOf(path);
        }
        catch (SessionStateException)
        {
            // PowerShell takes the text before a colon for a drive or a provider.
            return System.IO.Path.Combine(caller.SessionState.Path.CurrentFileSystemLocation.ProviderPath, path);
        }
    }
}
