using System.Net;
using System.Text.Json.Nodes;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Etcd.Servers;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Etcd.Checks;

/// <summary>What a member's v2 store holds. A snapshot has none of it.</summary>
/// <param name="IsServed">Whether the v2 API is on.</param>
/// <param name="Key">One of its keys.</param>
/// <param name="Error">Why the API could not be asked.</param>
/// <param name="HasAuthentication">Whether the v2 API has its own authentication on.</param>
/// <param name="LacksFiles">Whether the member's files could not be read.</param>
internal sealed record V2Facts(
    bool IsServed,
    string? Key = null,
    string? Error = null,
    bool HasAuthentication = false,
    bool LacksFiles = false
)
{
    public static readonly Rule V2Keys = Rule.Refusal(
        "The cluster has v2 keys, such as {key}.",
        "Snapshots hold only v3 data, so move them to v3 and delete them."
    );
    public static readonly Rule V2Unreadable = Rule.Refusal("Cannot check for v2 keys, which snapshots do not hold. {cause}");
    public static readonly Rule V2Authentication = Rule.Refusal(
        "The v2 API has users of its own, which snapshots do not hold.",
        "Disable v2 authentication, or the v2 API."
    );
    public static readonly Rule V2KeysNotServed = Rule.Warning(
        Harm.Loss,
        "The v2 API is off, but the member's files have v2 keys, such as {key}. Snapshots hold only v3 data.",
        "Restart the members with --enable-v2, move the keys to v3, and delete them."
    );
    public static readonly Rule V2HiddenKeysUnknown = Rule.Warning(
        Harm.Loss,
        "v2 keys that start with an underscore are not listed or copied, and the member's files cannot be searched for them.",
        "Give both releases the same user, and keep the data directory in the first state folder."
    );

    /// <summary>Lists the keys, and asks for the hidden ones by name.</summary>
    /// <param name="clients">The member's client port.</param>
    /// <param name="findNames">Gets the store's index, which is null while the API is off. See <see cref="V2Files"/>.</param>
    public static V2Facts Observe(Port clients, Func<string?, Dictionary<string, bool>?> findNames)
    {
        using HttpResponseMessage root = clients.Send("/v2/keys/");
        if (root.StatusCode == HttpStatusCode.NotFound)
            return new(IsServed: false, findNames(null)?.FirstOrDefault(name => name.Value).Key);
        try
        {
            if (clients.GetJson("/v2/auth/enable", json => (bool?)json?["enabled"]) == true)
                return new(IsServed: true, HasAuthentication: true);
            if (clients.GetJson("/v2/keys/", json => json?["node"]?["nodes"]) is JsonArray { Count: > 0 } keys)
                return new(IsServed: true, $"{keys[0]?["key"]}");
            string index = root.Headers.TryGetValues("X-Etcd-Index", out IEnumerable<string>? values) ? values.First() : "";
            Dictionary<string, bool>? names = findNames(index);
            IEnumerable<string> hidden =
                from name in names ?? []
                where name.Key is ['/', '_', ..]
                orderby name.Value descending
                select name.Key;
            return new(IsServed: true, hidden.FirstOrDefault(key => Exists(clients, key)), LacksFiles: names is null);
        }
        catch (HookException error)
        {
            return new(IsServed: true, Error: error.Message);
        }
    }

    public Finding[] Decide() =>
        [
            .. V2Authentication.When(HasAuthentication),
            .. V2Unreadable.When(Error is not null, Error),
            .. (IsServed ? V2Keys : V2KeysNotServed).When(Key is not null, Key),
            .. V2HiddenKeysUnknown.When(LacksFiles),
        ];

    private static bool Exists(Port clients, string key)
    {
        using HttpResponseMessage response = clients.Send($"/v2/keys{key}");
        return response.StatusCode != HttpStatusCode.NotFound;
    }
}
