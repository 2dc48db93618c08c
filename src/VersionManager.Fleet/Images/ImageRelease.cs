using System.Globalization;
using VersionManager.Contracts;
using VersionManager.Contracts.Releases;

namespace VersionManager.Fleet.Images;

/// <summary>A release that runs a container image: the image's files become the guest's root, and its settings those of
/// <c>release.json</c>.</summary>
internal sealed class ImageRelease
{
    /// <summary>The file of the release that has the guest's root.</summary>
    public const string RootName = "root.tar";

    /// <summary>The guest's path of the release's files; images use the usual one for their own.</summary>
    public const string TreePath = "/vm-release";

    private const string Shell = "/bin/sh",
        SearchPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    private readonly ImageArchive _archive;
    private readonly ImageProcess _image;
    private readonly ImageRoot _root;
    private readonly List<string> _warnings = [];

    private ImageRelease(ContainerImage image, ImageRoot root, ReleaseManifest given)
    {
        (_archive, _image, _root) = (image.Archive, image.Process, root);
        Manifest = Complete(given);
    }

    /// <summary>What <c>release.json</c> says, without the files.</summary>
    public ReleaseManifest Manifest { get; }

    /// <summary>What of the image is not in the release, a sentence each.</summary>
    public IReadOnlyList<string> Warnings => _warnings;

    /// <summary>Describes the release of an image, and writes its root into a folder.</summary>
    /// <param name="archive">The image.</param>
    /// <param name="folder">The release's folder; it is made where there is none.</param>
    /// <param name="given">What the operator says, which goes before what the image says.</param>
    /// <param name="user">The user whom the operator names; null for the image's own.</param>
    /// <param name="progress">Gets how much of the root is written, from 0 to 1.</param>
    /// <param name="cancellation">Cancels the operation; the folder is as before.</param>
    /// <param name="architecture">The architecture of the nodes; null for amd64.</param>
    /// <exception cref="ReleaseException">The image cannot be used; the folder is as before.</exception>
    public static ImageRelease Write(
        ImageArchive archive,
        string folder,
        ReleaseManifest given,
        string? user,
        Action<double> progress,
        CancellationToken cancellation,
        NodeArchitecture? architecture = null
    )
    {
        ContainerImage image = ContainerImage.In(archive, architecture ?? NodeArchitecture.Amd64);
        ImageRoot root = new(image, user, cancellation);
        ImageRelease release = new(image, root, given);
        Directory.CreateDirectory(folder);
        string target = Path.Combine(folder, RootName),
            half = target + ".tmp";
        try
        {
            root.Write(half, layer => progress((double)layer / image.Layers.Count), cancellation);
            File.Move(half, target, overwrite: true);
        }
        finally
        {
            File.Delete(half);
        }
        return release;
    }

    private ReleaseManifest Complete(ReleaseManifest given)
    {
        Dictionary<string, string> environment = Environment();
        foreach ((string name, string value) in given.Environment)
            environment[name] = value;
        string folder = given.WorkingFolder ?? "/" + ImagePath.Of(_image.WorkingFolder ?? ""),
            search = environment.GetValueOrDefault("PATH", SearchPath);
        IReadOnlyList<string> start =
            given.Start.Count > 0 ? given.Start : [.. (_image.Entrypoint ?? []).Concat(_image.Command ?? []).OfType<string>()];
        if (start.Count == 0)
            throw _archive.Fault("does not say which program it runs. Give the command line with -Start.");

        // The image's ports, health check and signal are those of its server.
        bool isWorker = given.IsWorkerOnly();
        if (given is { Worker: not null, Start.Count: 0 } && given.HasNoClients())
            _warnings.Add(
                $"The image's own command, {start[0]}, runs beside the worker, also in old versions. "
                    + "To run only the worker, give the same command line as -Start."
            );
        return given with
        {
            Start = Resolve(start, isGiven: given.Start.Count > 0),
            Worker = given.Worker is [_, ..] worker ? Resolve(worker, isGiven: true) : given.Worker,
            User = _root.User,
            Environment = environment,
            WorkingFolder = folder,
            Root = RootName,
            Image = _archive.Reference,
            Ports = given.Ports.Count > 0 || isWorker ? given.Ports : [.. Ports().Except(GatewayPorts(given))],
            State = given.State.Count > 0 ? given.State : Volumes(),
            StopSignal = UnlessDefault(given.StopSignal ?? (isWorker ? null : _image.StopSignal)),
            Hooks = given.Hooks with { Health = given.Hooks.Health ?? (isWorker ? null : Health()) },
        };

        // A program that only the operator names may be a file of the release.
        IReadOnlyList<string> Resolve(IReadOnlyList<string> command, bool isGiven) =>
            [
                _root.FindProgram(command[0], folder, search)
                    ?? (
                        isGiven ? command[0] : throw _archive.Fault($"runs '{command[0]}', which it does not have. Give -Start.")
                    ),
                .. command.Skip(1),
            ];

        IReadOnlyList<string>? Health() =>
            _image.Health?.Test switch
            {
                ["CMD", not null, ..] test => Resolve([.. test.Skip(1).OfType<string>()], isGiven: false),
                ["CMD-SHELL", string line] => [Shell, "-c", line],
                _ => null,
            };
    }

    // The same image must keep giving the same release, which has never named the default.
    private static string? UnlessDefault(string? signal) =>
        string.IsNullOrEmpty(signal) || LinuxSignal.Parse(signal) == LinuxSignal.Terminate ? null : signal;

    private List<string> Volumes()
    {
        List<string> state = [];
        // Sorted, so that a volume is mounted before those inside it.
        foreach (
            string volume in (_image.Volumes?.Keys ?? [])
                .Select(path => "/" + ImagePath.Of(path))
                .Order(StringComparer.Ordinal)
                .DistinctBy(_root.Resolve)
        )
        {
            if (_root.Resolve(volume).Split('/') is ["run"] or ["dev" or "proc" or "sys", ..])
                _warnings.Add($"The image's volume '{volume}' is not a state folder: it is reset when the guest starts.");
            else
                state.Add(volume);
        }
        return state;
    }

    private Dictionary<string, string> Environment()
    {
        Dictionary<string, string> variables = new(StringComparer.Ordinal);
        foreach (string variable in (_image.Environment ?? []).OfType<string>())
        {
            string[] parts = variable.Split('=', 2);
            if (ReleaseRules.EnvironmentName(parts[0]) is { } fault)
                _warnings.Add($"The image's variable is left out: {fault}");
            else
                // Of two variables of one name, the last one counts.
                variables[parts[0]] = parts.ElementAtOrDefault(1) ?? "";
        }
        return variables;
    }

    // As a managed port, the upstream would be open to clients without the gateway and its HTTPS.
    private static IReadOnlyList<string> GatewayPorts(ReleaseManifest given) =>
        given is { Strategy: ReleaseStrategy.Single, Gateway: { } gateway }
            ? [.. gateway.Ports, FormattableString.Invariant($"tcp/{gateway.Upstream}")]
            : given.Gateway?.Ports ?? [];

    private IReadOnlyList<string> Ports()
    {
        List<string> ports = [];
        foreach (string exposed in _image.Ports?.Keys ?? [])
        {
            // A port, or two with a hyphen between, and perhaps the protocol.
            string[] parts = exposed.Split('/'),
                ends = parts[0].Split('-');
            string protocol = parts.ElementAtOrDefault(1) ?? "tcp";
            if (
                !ManagedPort.TryParse($"{protocol}/{ends[0]}", out ManagedPort first)
                || !ManagedPort.TryParse($"{protocol}/{ends[^1]}", out ManagedPort last)
            )
                _warnings.Add(
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"The image's port '{exposed}' is left out: it is neither TCP nor UDP."
                    )
                );
            else
                ports.AddRange(
                    Enumerable
                        .Range(first.Port, Math.Max(1, last.Port - first.Port + 1))
                        .Select(port => (first with { Port = port }).ToString())
                );
        }
        return [.. ports.Distinct().Order(StringComparer.Ordinal)];
    }
}
