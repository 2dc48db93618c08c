using VersionManager.Contracts;
using VersionManager.Fleet.Ssh;

namespace VersionManager.Fleet.Inventories;

/// <summary>Reads and validates inventories of any supported format.</summary>
/// <param name="workingFolder">Where Ansible looks for <c>ansible.cfg</c>.</param>
/// <param name="warn">Receives warnings, on any thread.</param>
internal sealed class InventoryReader(string workingFolder, Action<string> warn)
{
    /// <exception cref="NodeException">The inventory is missing, invalid or empty.</exception>
    public async Task<IReadOnlyList<InventoryHost>> ReadAsync(string path, CancellationToken cancellation)
    {
        if (!Path.Exists(path))
            throw new NodeException(NodeErrorKind.InventoryNotFound, path, $"The inventory {path} does not exist.");
        try
        {
            IReadOnlyList<InventoryHost>? hosts = Directory.Exists(path)
                ? null
                : InventoryText.Parse(InputFile.Read(path, InputFile.ListLimit), path, warn);
            hosts ??= AnsibleListing.Parse(
                await AnsibleProgram.ListAsync(path, workingFolder, warn, cancellation).ConfigureAwait(false),
                path,
                warn
            );
            foreach (InventoryHost host in hosts)
                Validate(host);
            return hosts.Count > 0 ? hosts : throw new FormatException($"{path} lists no hosts.");
        }
        catch (Exception error) when (error is FormatException or IOException or UnauthorizedAccessException)
        {
            throw new NodeException(NodeErrorKind.InventoryInvalid, path, error.Message, error);
        }
    }

    private static void Validate(InventoryHost host)
    {
        try
        {
            SshNames.CheckHost(host.Host);
            SshNames.CheckUser(host.User ?? "", proxy: []);
        }
        catch (FormatException error)
        {
            throw new FormatException($"{host.Location}: {error.Message}", error);
        }
    }
}
