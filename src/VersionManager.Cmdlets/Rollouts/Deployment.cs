using System.Management.Automation;
using System.Management.Automation.Language;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Fleet.Deployments;

namespace VersionManager.Cmdlets;

/// <summary>The validated sections of a deployment file.</summary>
internal sealed class Deployment(DeploymentFile file, PSCmdlet caller)
{
    public DeploymentFile File => file;

    public string Application { get; } =
        file.Text(file["Application"] ?? throw file.Error(null, "Application is missing."), "Application");

    public ParameterSection Nodes { get; } = ConnectVmNodeCommand.SectionOf(file, caller);

    public ParameterSection Install { get; } = new(file, caller, "Install", typeof(InstallVmNodeCommand), ["Node", "Tag"]);

    public ParameterSection Release { get; } =
        new(
            file,
            caller,
            "Release",
            typeof(NewAppReleaseCommand),
            ["Application", "Distribution", "From", "BuildNode", "Package"]
        );

    public ParameterSection Gateway { get; } =
        new(file, caller, "Gateway", typeof(SetAppGatewayCommand), ["Node", "Tag", "Application"]);

    public ParameterSection Rollout { get; } =
        new(file, caller, "Rollout", typeof(InvokeAppUpgradeCommand), ["Node", "Path", "Version", "Release", "RemoveNode"]);

    /// <summary>The folder with the release's files.</summary>
    public string Folder => (string?)Release["Path"] ?? file.Folder;

    /// <summary>The keys, inventories and other files that it names.</summary>
    public IEnumerable<string> LocalFiles =>
        new[] { Nodes, Install, Release, Rollout }
            .SelectMany(section => section.LocalFiles)
            .Where(path => path != Folder || Release["Image"] is not null);

    public string? WorkerHost => file["WorkerHost"] is { } host ? file.Text(host, "WorkerHost") : null;

    /// <summary>The host path of each shared folder, by its path in the guest.</summary>
    public Dictionary<string, string> ReadFolders()
    {
        Dictionary<string, string> folders = [];
        foreach ((string key, Ast value) in file.Entries(file["Folders"], "Folders"))
        {
            (string guest, string host) = (key.TrimEnd('/'), file.Text(value, "A folder on the hosts").TrimEnd('/'));
            if ((ReleaseRules.Folder(guest) ?? ReleaseRules.WorkingFolder(host)) is { } fault)
                throw file.Error(value, $"Folders: {fault} Write 'PATH IN THE GUEST' = 'PATH ON THE HOSTS'.");
            if (folders.ContainsValue(host) || !folders.TryAdd(guest, host))
                throw file.Error(value, $"Folders has {guest} or {host} twice.");
        }
        return folders;
    }

    /// <summary>The settings and secrets by name. A secret is null if its environment variable is not set.</summary>
    public Dictionary<string, SetSettingRequest?> ReadSettings()
    {
        Dictionary<string, SetSettingRequest?> settings = [];
        foreach ((string name, Ast value) in file.Entries(file["Settings"], "Settings"))
            Add(name, new SetSettingRequest(file.Text(value, "A setting"), false), value);
        if (file["Secrets"] is not { } secrets)
            return settings;
        object names = file.Value(secrets, asText: true);
        foreach (object item in names as object[] ?? [names])
        {
            if (item is not string name)
                throw file.Error(secrets, $"Secrets lists only names. Put each value in $env:{DesiredState.SecretPrefix}NAME.");
            string? value = Environment.GetEnvironmentVariable(DesiredState.SecretPrefix + name);
            Add(name, value is null ? null : new SetSettingRequest(value, true), secrets);
        }
        return settings;

        void Add(string name, SetSettingRequest? request, Ast at)
        {
            if (SettingRules.CheckName(name) is { } badName)
                throw file.Error(at, badName);
            if (request is not null && SettingRules.CheckValue(request) is { } badValue)
                throw file.Error(at, $"{name}: {badValue}");
            if (!settings.TryAdd(name, request))
                throw file.Error(at, $"{name} is given twice in Settings and Secrets.");
        }
    }
}
