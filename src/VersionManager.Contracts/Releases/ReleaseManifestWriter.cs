using System.Text.Encodings.Web;
using System.Text.Json;

namespace VersionManager.Contracts.Releases;

/// <summary>Writes <c>release.json</c> deterministically: fields in the order of the format, files sorted by path.</summary>
public static class ReleaseManifestWriter
{
    private static readonly JsonWriterOptions Options = new()
    {
        Indented = true,
        // Keeps non-Latin names readable; the document is never embedded in a web page.
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>The bytes of <paramref name="manifest"/> (UTF-8, ends with a line feed).</summary>
    /// <exception cref="ReleaseFormatException">The manifest breaks the format.</exception>
    public static byte[] Write(ReleaseManifest manifest)
    {
        IReadOnlyList<ReleaseFault> faults = ReleaseChecks.Find(manifest);
        if (faults.Count > 0)
            throw new ReleaseFormatException(faults);
        using var stream = new MemoryStream();
        using (var json = new Utf8JsonWriter(stream, Options))
        {
            json.WriteStartObject();
            json.WriteString("application", manifest.Application);
            json.WriteString("version", manifest.Version.ToString());
            if (manifest.Label is { } label)
                json.WriteString("label", label);
            if (manifest.Predecessor is { } predecessor)
                json.WriteString("predecessor", predecessor.ToString());
            Strings(json, "start", manifest.Start);
            Strings(json, "worker", manifest.Worker);
            json.WriteString("user", manifest.User);
            json.WriteStartObject("environment");
            foreach (KeyValuePair<string, string> variable in manifest.Environment.OrderBy(v => v.Key, StringComparer.Ordinal))
                json.WriteString(variable.Key, variable.Value);
            json.WriteEndObject();
            json.WriteString("path", manifest.Path);
            if (manifest.WorkingFolder is { } folder)
                json.WriteString("workingFolder", folder);
            if (manifest.Root is { } root)
                json.WriteString("root", root);
            if (manifest.Usr is { } usr)
                json.WriteString("usr", usr);
            if (manifest.ReadOnlyRoot)
                json.WriteBoolean("readOnlyRoot", true);
            Strings(json, "ports", manifest.Ports);
            if (manifest.HostPorts.Count > 0)
                Strings(json, "hostPorts", manifest.HostPorts);
            if (manifest.LoopbackClients)
                json.WriteBoolean("loopbackClients", true);
            Strings(json, "state", manifest.State);
            Strings(json, "shared", manifest.Shared);
            Strings(json, "scratch", manifest.Scratch);
            json.WriteString("isolation", manifest.Isolation == Isolation.Uml ? "uml" : "namespace");
            if (manifest.Memory is { } memory)
                json.WriteString("memory", memory);
            if (manifest.Cpus is { } cpus)
                json.WriteNumber("cpus", cpus);
            if (manifest.StopSignal is { } signal)
                json.WriteString("stopSignal", signal);
            if (manifest.Clustered)
                json.WriteBoolean("clustered", true);
            if (manifest.Strategy is { } strategy)
                json.WriteString("strategy", strategy == ReleaseStrategy.Single ? "single" : "cutover");
            if (manifest.StartupTimeoutSeconds is { } startup)
                json.WriteNumber("startupTimeoutSeconds", startup);
            if (manifest.StopTimeoutSeconds is { } stop)
                json.WriteNumber("stopTimeoutSeconds", stop);
            json.WriteStartObject("hooks");
            foreach ((string name, IReadOnlyList<string>? command) in manifest.Hooks.ByName())
                Strings(json, name, command);
            json.WriteEndObject();
            if (manifest.Migration is { } migration)
                MigrationSection.Write(json, migration);
            if (manifest.Gateway is { } gateway)
                GatewaySection.Write(json, gateway);
            if (manifest.Expires is { } expires)
                json.WriteString(
                    "expires",
                    expires
                        .ToUniversalTime()
                        .ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", System.Globalization.CultureInfo.InvariantCulture)
                );
            TreeSection.Write(json, manifest);
            json.WriteEndObject();
        }
        stream.WriteByte((byte)'\n');
        return stream.ToArray();
    }

    internal static void Strings(Utf8JsonWriter json, string name, IReadOnlyList<string>? values)
    {
        if (values is null)
            return;
        json.WriteStartArray(name);
        foreach (string value in values)
            json.WriteStringValue(value);
        json.WriteEndArray();
    }
}
