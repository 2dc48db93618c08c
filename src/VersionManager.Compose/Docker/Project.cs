using VersionManager.Compose.Plans;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Os;

namespace VersionManager.Compose.Docker;

/// <summary>The operator's Compose project. Compose finds and reads the files, and creates the service's container.</summary>
internal sealed class Project
{
    private static readonly string[] Up = ["up", "--detach", "--no-deps", "--no-build", "--pull=never"];
    private static readonly string[] Config = ["config", "--format=json"];

    private readonly Engine _engine;
    private readonly Tool _compose;
    private readonly string[] _options;

    /// <param name="engine">The engine.</param>
    /// <param name="options">Compose's own options, such as -f.</param>
    /// <param name="service">The service's name; null to find it.</param>
    public Project(Engine engine, string[] options, string? service)
    {
        (_engine, _options) = (engine, options);
        _compose =
            new[] { engine.Docker("compose"), engine.Program("docker-compose") }.FirstOrDefault(IsRecent)
            ?? throw new HookException("vmcompose needs Docker Compose 2 or newer, as 'docker compose' or 'docker-compose'.");
        Service = Read(service);
        if (engine.List($"label=com.docker.swarm.service.name={Service.Project}_{Service.Name}") is not [])
            throw new HookException($"Swarm runs {Service.Name}, and vmcompose supports only Compose.");
    }

    public Service Service { get; }

    /// <summary>Whether the files still describe the service as they did at the start.</summary>
    public bool IsUnchanged() => Read(Service.Name).IsSame(Service);

    /// <summary>An interrupted <c>docker compose up</c> can leave two.</summary>
    public Container[] Containers() =>
        _engine.FindAll(
            $"label=com.docker.compose.project={Service.Project}",
            $"label=com.docker.compose.service={Service.Name}",
            "label=com.docker.compose.oneoff=False"
        );

    /// <summary>The files of a container that Compose does not read now. With -f, it skips compose.override.yaml.</summary>
    public IEnumerable<string> OmittedFiles(Container container)
    {
        string[] given = [.. _options.Skip(1).Where((_, index) => _options[index] is "-f" or "--file").Select(Path.GetFullPath)];
        string[] files = [.. container.ComposeFiles.Where(File.Exists)];
        if (given is not [] || files.Length < 2)
            return given is [] ? [] : files.Except(given);
        // Compose does not say which files it has found, so their results are compared.
        string? model = _compose.With([.. _options, .. files.Select(file => $"--file={file}"), .. Config]).TryText();
        return model is null || Service.Choose(model, Service.Name).IsSame(Service) ? [] : files[1..];
    }

    public void FetchImage() => _compose.With([.. _options, Service.IsBuilt ? "build" : "pull", "--", Service.Name]).Run();

    /// <summary>Starts the service as the operator's files have it.</summary>
    public void Start() => _compose.With([.. _options, .. Up, "--", Service.Name]).Run();

    /// <summary>Starts a version that the files do not have. The model has passwords, so it goes to standard input.</summary>
    public void Start(Release release, string volume)
    {
        bool hasName = (string?)_engine.Inspect("image", release.Image)?["Id"] == release.ImageId;
        string model = Service.ModelWith(release, hasName ? release.Image : release.ImageId, volume);
        _compose.With(["--project-name", Service.Project, "--file", "-", .. Up, "--", Service.Name]).Run(RawText.From(model));
    }

    private static bool IsRecent(Tool compose) =>
        int.TryParse(compose.With("version", "--short").TryText()?.TrimStart('v').Split('.')[0], out int major) && major >= 2;

    private Service Read(string? name) => Service.Choose(_compose.With([.. _options, .. Config]).Text(), name);
}
