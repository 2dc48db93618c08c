using System.Management.Automation;
using VersionManager.Fleet;
using VersionManager.Fleet.Inventories;

namespace VersionManager.Cmdlets;

// Collects the hosts from arguments, the pipeline and inventories.
public sealed partial class ConnectVmNodeCommand
{
    private readonly List<InventoryHost> _hosts = [];
    private int _inputCount;

    /// <inheritdoc/>
    protected override void BeginProcessing()
    {
        ReadDeploymentFile();
        CheckArguments(this, MyInvocation.BoundParameters);
    }

    /// <inheritdoc/>
    protected override void ProcessRecord() => AddHosts(this);

    private void CheckArguments(VmCmdlet caller, Dictionary<string, object> arguments)
    {
        // Validation attributes would also reject blank lines and empty cells in the pipeline.
        foreach ((string parameter, object? value) in arguments)
        {
            bool isEmpty = value switch
            {
                null => parameter is nameof(Name) or nameof(UserName) or nameof(KeyFilePath) or nameof(KnownHostsPath),
                string[] items => items.All(string.IsNullOrEmpty),
                _ => value is "" or 0,
            };
            if (isEmpty)
                caller.RefuseArgument(
                    $"-{parameter} must not be empty or 0.",
                    "ParameterArgumentValidationError",
                    ErrorCategory.InvalidData,
                    value
                );
        }
        try
        {
            _sudoPassword = SudoPassword is null ? null : new SudoPassword(SudoPassword);
        }
        catch (ArgumentException error)
        {
            caller.ThrowTerminatingError(
                new ErrorRecord(error, "ParameterArgumentValidationError", ErrorCategory.InvalidData, null)
            );
        }
    }

    private void AddHosts(VmCmdlet caller)
    {
        if (Name is not null && HostName.Length > 1)
            caller.RefuseArgument(
                "-Name is for one host. Connect to one host, or leave -Name out.",
                "NameForManyHosts",
                ErrorCategory.InvalidArgument,
                Name
            );
        foreach (string text in HostName)
        {
            try
            {
                if (ReadHost(text ?? "", $"Input {++_inputCount}") is { } host)
                    _hosts.Add(WithDefaults(host));
            }
            catch (FormatException error)
            {
                caller.ThrowTerminatingError(
                    ErrorRecords.Of(new NodeException(NodeErrorKind.InventoryInvalid, text ?? "", error.Message, error), text)
                );
            }
        }
    }

    private InventoryHost? ReadHost(string text, string location)
    {
        if (InputObject?.BaseObject is not PSCustomObject)
            return HostList.ParseLine(text, location);
        var row = new HostRow(
            [
                .. InputObject.Properties.Select(property =>
                    (property.Name, (string?)LanguagePrimitives.ConvertTo<string>(property.Value))
                ),
            ],
            location
        );
        // Without a property that binds to HostName, PowerShell converts the whole object to "@{...}".
        string? destination = text.StartsWith("@{", StringComparison.Ordinal) ? null : HostList.Trim(text);
        return row.ToHost(destination) is { } host
            ? host with
            {
                User = HostList.Trim(UserName) ?? host.User,
                Port = Port == 0 ? host.Port : Port,
                KeyFiles = NonEmpty(KeyFilePath) ?? host.KeyFiles,
                KnownHostsFiles = NonEmpty(KnownHostsPath) ?? host.KnownHostsFiles,
            }
            : null;
    }

    /// <summary>All hosts, with unique names. Invalid input ends the cmdlet before it connects to any.</summary>
    private IReadOnlyList<InventoryHost> CollectHosts(VmCmdlet caller)
    {
        try
        {
            string folder = _deployment?.Folder ?? caller.SessionState.Path.CurrentFileSystemLocation.ProviderPath;
            foreach (string path in caller.FullPathsOf(Inventory) ?? [])
            {
                var listed = caller.Evaluate(output =>
                    new InventoryReader(folder, output.WriteWarning).ReadAsync(path, caller.Cancellation)
                );
                _hosts.AddRange((listed ?? []).Select(WithDeploymentPaths).Select(WithDefaults));
            }
            return HostSet.Merge(_hosts, caller.WriteWarning);
        }
        catch (NodeException error)
        {
            caller.ThrowTerminatingError(ErrorRecords.Of(error, error.Node));
            throw;
        }
    }

    private InventoryHost WithDefaults(InventoryHost host) =>
        host with
        {
            Alias = HostList.Trim(Name) ?? host.Alias,
            User = host.User ?? HostList.Trim(UserName) ?? Credential?.UserName,
            Port = host.Port ?? (Port == 0 ? null : Port),
            KeyFiles = host.KeyFiles ?? NonEmpty(KeyFilePath),
            KnownHostsFiles = host.KnownHostsFiles ?? NonEmpty(KnownHostsPath),
            Tags = [.. host.Tags.Union(Tag ?? [], StringComparer.OrdinalIgnoreCase)],
        };

    private static string[]? NonEmpty(string[]? paths) =>
        paths?.Select(HostList.Trim).OfType<string>().ToArray() is [_, ..] given ? given : null;
}
