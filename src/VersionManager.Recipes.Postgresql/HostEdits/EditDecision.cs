using System.Text.RegularExpressions;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Postgresql.HostEdits;

/// <summary>Decides which edits of the host's configuration take effect. A refusal fails a reload, but not a start.</summary>
internal static partial class EditDecision
{
    public static readonly Rule HostFilesNotRead = Rule.Refusal(
        "The server was reloaded, but it does not read the host's configuration files.",
        "Use ALTER SYSTEM for settings, and put access rules into a new release."
    );
    public static readonly Rule ReleaseHasOwnRules = Rule.Refusal(
        "The edit of {file} has no effect, because the release has its own {name}.",
        "Make a release with the same rules or with the imported file, or undo the edit."
    );
    public static readonly Rule EditedRulesInvalid = Rule.Refusal(
        "The server keeps its earlier access rules, because pg_hba.conf has an error: {error}."
    );
    public static readonly Rule EditedSettingIgnored = Rule.Refusal(
        "The edit of {names} in the host's configuration has no effect while the server is managed.",
        "Use ALTER SYSTEM, or undo the edit."
    );
    public static readonly Rule EditedSettingsInvalid = Rule.Refusal(
        "The edits of the host's configuration have no effect: {error}",
        "Correct them, or use ALTER SYSTEM."
    );
    public static readonly Rule EditedSettingRejected = Rule.Refusal(
        "The edit of {name} in the host's configuration has no effect on this version: {error}",
        "Correct it, or undo it."
    );
    public static readonly Rule PatroniEditIgnored = Rule.Refusal(
        "The edit of {file} has no effect.",
        "Undo it, and use patronictl edit-config, or change the secret POSTGRES_PATRONI and restart."
    );

    /// <summary>For a release whose file is not the imported one. The texts are raw.</summary>
    public static Finding[] OwnRules(RuleFile file, string name, string? release, string host)
    {
        string digest = RuleText.Digest(RawText.Decode(file.Anchor(host)));
        bool isIgnored = digest != file.Digest && digest != RuleText.Digest(RawText.Decode(release ?? ""));
        return ReleaseHasOwnRules.When(isIgnored, file.Path, name);
    }

    /// <summary>Returns the lines that override the release's. No line can undo one that was removed.</summary>
    /// <param name="imported">The host's settings at the import.</param>
    /// <param name="now">Those that it has now.</param>
    /// <param name="altered">The names that ALTER SYSTEM has set. Their edits would have no effect on the host either.</param>
    public static (string Lines, Finding[] Findings) Settings(
        Dictionary<string, string> imported,
        Dictionary<string, string> now,
        IEnumerable<string> altered
    )
    {
        var edited = now.Except(imported).ToLookup(entry => SetByRecipe().IsMatch(entry.Key));
        string[] ignored = [.. edited[true].Select(entry => entry.Key).Concat(imported.Keys.Except(now.Keys)).Except(altered)];
        return (SettingFiles.Format(edited[false]), Ignored(ignored));
    }

    /// <summary>Returns the edits that a server accepts, and its errors by name for the others.</summary>
    /// <param name="edits">Lines of settings.</param>
    /// <param name="earlier">Earlier such lines. A rejected setting gets the first of their values that is accepted.</param>
    /// <param name="findError">Returns null if the server accepts some lines.</param>
    public static (string Lines, Dictionary<string, string> Errors) Accept(
        string edits,
        string[] earlier,
        Func<string, string?> findError
    )
    {
        Dictionary<string, string> errors = [];
        if (edits == "" || findError(edits) is null)
            return (edits, errors);
        string kept = "";
        // The lists of libraries depend on dynamic_library_path, so they come last.
        foreach ((string name, string value) in SettingFiles.Parse(edits).OrderBy(each => PreloadedLibraries.IsList(each.Name)))
        {
            string?[] values = [value, .. earlier.Select(lines => SettingFiles.Values(lines).GetValueOrDefault(name))];
            foreach (string candidate in values.OfType<string>().Distinct().Select(each => $"{kept}{name} = {each}\n"))
            {
                if (findError(candidate) is not string error)
                {
                    kept = candidate;
                    break;
                }
                errors.TryAdd(name, error);
            }
        }
        return (kept, errors);
    }

    /// <summary>A version leaves the shared value of a setting that it rejects, because another version may accept it.</summary>
    public static string ToShare(string edits, string shared, IReadOnlyCollection<string> rejected) =>
        SettingFiles.Format(
            from edit in SettingFiles.Values(edits)
            let value = rejected.Contains(edit.Key) ? SettingFiles.Values(shared).GetValueOrDefault(edit.Key) : edit.Value
            where value is not null
            select KeyValuePair.Create(edit.Key, value)
        );

    public static Finding[] Ignored(string[] names) => names is [] ? [] : [EditedSettingIgnored.Of(names)];

    public static Finding[] Patroni(string file, string imported, string now) => PatroniEditIgnored.When(now != imported, file);

    /// <param name="ofEdits">The findings about the host's files; null if the server does not read them.</param>
    /// <param name="isImported">Whether the host has such files.</param>
    /// <param name="ruleErrors">From pg_hba_file_rules.</param>
    public static Finding[] Reload(Finding[]? ofEdits, bool isImported, IEnumerable<string> ruleErrors) =>
        [.. ofEdits ?? HostFilesNotRead.When(isImported), .. EditedRulesInvalid.OfEach(ruleErrors)];

    /// <summary>Why a server rejects the edited settings, from its messages. The file that they name is the recipe's.</summary>
    public static string? Cause(IReadOnlyList<string> messages) =>
        messages.FirstOrDefault(line => !line.Contains("postgresql.auto.conf", StringComparison.Ordinal)) is string first
            ? $"{first.Split(":  ", 2)[^1].Split(" in file ")[0]}."
            : null;

    // Paths and the port are the guest's, and a switch depends on the limits.
    [GeneratedRegex(
        "^(port|(data|stats_temp)_directory|(config|hba|ident|external_pid)_file|unix_socket_directories|wal_level"
            + "|max_(replication_slots|wal_senders|worker_processes|logical_replication_workers|active_replication_origins))$"
    )]
    private static partial Regex SetByRecipe();
}
