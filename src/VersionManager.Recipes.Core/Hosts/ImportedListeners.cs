using System.Net;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Hosts;

/// <summary>Where the imported server listened. A guest's wildcard stands for these addresses, because the host accepts its
/// clients only there. A new service has no such help, so an export gives it the list.</summary>
/// <param name="Text">Addresses with ports, separated by spaces.</param>
public sealed record ImportedListeners(string Text = "")
{
    public static ImportedListeners Of(Hook hook) => new(hook["VM_ORIGIN_LISTENERS"] ?? "");

    /// <summary>The addresses that replace a wildcard; empty if it stays, as when a release has opened a local server.</summary>
    public IPAddress[] At(int port)
    {
        IPAddress[] addresses =
        [
            .. Text.Split(' ')
                .Select(word => IPEndPoint.TryParse(word, out IPEndPoint? name) && name.Port == port ? name.Address : null)
                .OfType<IPAddress>()
                .Distinct(),
        ];
        bool isEverywhere = !addresses.Except([IPAddress.Any, IPAddress.IPv6Any]).Any();
        return isEverywhere || addresses.All(IPAddress.IsLoopback) ? [] : addresses;
    }
}
