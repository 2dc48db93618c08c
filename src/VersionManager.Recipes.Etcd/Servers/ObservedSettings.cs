using System.Net;
using System.Text.Json.Nodes;
using VersionManager.Recipes.Etcd.Configuration;

namespace VersionManager.Recipes.Etcd.Servers;

/// <summary>Describes a server without recorded settings. It shows its flags, and some effects of its variables.</summary>
internal static class ObservedSettings
{
    public static void AddTo(Settings settings, Server server, Options options)
    {
        void Add(string name, string value) => settings.Set(name, Settings.Observed, value);

        using HttpResponseMessage v2 = server.Clients.Send("/v2/keys/");
        Add("enable-v2", v2.StatusCode == HttpStatusCode.NotFound ? "false" : "true");
        using HttpResponseMessage host = server.Clients.Send("/version", null, ("Host", "unlisted.invalid"));
        Add("host-whitelist", host.StatusCode == HttpStatusCode.MisdirectedRequest ? "a list" : "*");
        using HttpResponseMessage origin = server.Clients.Send("/version", null, ("Origin", "http://unlisted.invalid"));
        // etcd 3.3 allows no origin by default.
        string restricted = server.Clients.ReadVersion() is ['3', '.', '3', '.', ..] ? "" : "a list";
        Add("cors", origin.Headers.Contains("Access-Control-Allow-Origin") ? "*" : restricted);
        if (Metrics.Of(server).Quota is not 0 and long quota)
            Add("quota-backend-bytes", $"{quota}");
        // Assumed, so that the other version must state them.
        if (options.HasClientTls)
            Add("client-cert-auth", "true");
        if (options.HasPeerTls)
            Add("peer-client-cert-auth", "true");
        JsonArray command = server.Clients.GetJson("/debug/vars", json => json?["cmdline"]?.AsArray() ?? []);
        settings.AddFlags([.. command.Skip(1).Select(word => (string?)word ?? "")]);
    }
}
