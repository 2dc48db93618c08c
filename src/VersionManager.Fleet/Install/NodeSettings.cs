using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Unicode;
using VersionManager.Contracts;
using VersionManager.Fleet.Ssh;

namespace VersionManager.Fleet.Install;

/// <summary>What an installation changes in nodes' configurations. Fields that are null stay as they are.</summary>
/// <param name="Address">The field <c>address</c>: which of their addresses hosts shall have as nodes.</param>
/// <param name="Ipv6">The field <c>ipv6</c>: whether guests have the host's IPv6 address.</param>
internal sealed record NodeSettings(string? Address = null, bool? Ipv6 = null)
{
    private static readonly JsonSerializerOptions s_readable = new() { WriteIndented = true };

    /// <summary>Whether a daemon with these addresses heeds the settings already.</summary>
    public bool AreHeededBy(string? address, string? ip6Address) =>
        (
            Address is null
            || (
                address is not null
                && NodeAddress.TryParse(Address, out IPNetwork among)
                && among.Contains(IPAddress.Parse(address))
            )
        ) && (Ipv6 is null || Ipv6 == ip6Address is not null);

    /// <summary>Stages a node's configuration with these settings applied, as <c>vmproxy.json.new</c>.</summary>
    /// <returns>False where they are there already.</returns>
    /// <exception cref="NodeException">It failed; the file that was there is untouched.</exception>
    public async Task<bool> StageAsync(RemoteScript script, NodeLayout layout, CancellationToken cancellation)
    {
        string path = layout.ConfigurationPath;
        string encoded = await script
            .RunAsync(
                "reading the configuration",
                $"{script.Sudo}base64 {ShellText.Quote(path)} 2>/dev/null || true",
                cancellation
            )
            .ConfigureAwait(false);
        ReadOnlyMemory<byte> content = TextFile.ToUtf8(Convert.FromBase64String(encoded));
        if (!Utf8.IsValid(content.Span))
            throw script.Fault($"reading {path} failed: its encoding is unknown. Save it as UTF-8");
        string present = Encoding.UTF8.GetString(content.Span);
        JsonObject configuration;
        try
        {
            configuration = string.IsNullOrWhiteSpace(present)
                ? []
                : JsonNode.Parse(present) as JsonObject ?? throw new JsonException("It has no JSON object.");
        }
        catch (JsonException error)
        {
            throw script.Fault($"reading {path} failed: {error.Message}");
        }
        string before = configuration.ToJsonString();
        if (Address is not null)
            configuration["address"] = Address;
        if (Ipv6 is { } ipv6)
            configuration["ipv6"] = ipv6;
        if (configuration.ToJsonString() == before)
            return false;
        await script
            .StageAsync("writing the configuration", path, configuration.ToJsonString(s_readable) + "\n", cancellation)
            .ConfigureAwait(false);
        return true;
    }
}
