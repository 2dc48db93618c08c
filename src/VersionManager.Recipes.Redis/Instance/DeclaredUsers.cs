using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Instance;

/// <summary>Merges the users that a release declares into the server's ACL file.</summary>
internal sealed class DeclaredUsers(Options options)
{
    public const string BarDefault = "To bar clients from that user, give it 'off ~* &* +@all'.";

    public static readonly Rule PasswordWithNopass = Rule.Refusal(
        "A password is set, but 'user default' has 'nopass' in the configuration.",
        "Remove one of them."
    );

    private readonly Dictionary<string, string> _unchanged = [];

    /// <summary>Whether <see cref="All"/> closes the default user. This hashes nothing, and so does not load OpenSSL.</summary>
    public bool HasPassword =>
        options.Config.Users.TryGetValue("default", out string? rules) ? !IsOpen(rules) : options.DeclaredPassword != "";

    public static string Hash(string raw) => SavedPassword.Hash(raw);

    public static string Unrestricted(string name, string password) => $"{name} on {PasswordRule(password)} ~* &* +@all";

    /// <summary>Except for Redis 8, a server applies the default user's rules to the transactions that it loads.</summary>
    public static bool LosesWrites(Info server, string appendOnly, string rules) =>
        appendOnly == "yes"
        && (server.IsValkey || server.Series < 800)
        && rules.Split(' ') is var words
        && (!words.Contains("~*") || !words.Contains("+@all") || words.Contains("-@write"));

    public static string HashOf(string declaration) => Hash($"user {declaration}\n");

    public static bool IsOpen(string rules) => rules.Split(' ').Contains("nopass");

    public static bool Admits(string rules, string password) =>
        rules.Split(' ') is var words && words.Contains("on") && (IsOpen(rules) || words.Contains($"#{Hash(password)}"));

    /// <summary>The name and rules of each user in an ACL file.</summary>
    public static Dictionary<string, string> ReadFile(string path) =>
        ConfigFile
            .Lines(Files.ReadOrEmpty(path))
            .GroupBy(line => line.Text.Split(' ')[0])
            .ToDictionary(lines => lines.Key, lines => lines.Last().Text);

    /// <summary>The default user and the hooks' one get all permissions, unless the configuration declares them.</summary>
    public Dictionary<string, string> All()
    {
        Dictionary<string, string> users = new(options.Config.Users);
        string required = options.User == "default" ? options.DeclaredPassword : options.Config["requirepass"] ?? "";
        if (required.Length > 0 && IsOpen(users.GetValueOrDefault("default", "")))
            throw new HookException($"{PasswordWithNopass.Of()}");
        Add("default", options.DefaultPassword);
        Add(options.User, options.DeclaredPassword);
        return users;

        void Add(string name, string password) => users.TryAdd(name, Unrestricted(name, password));
    }

    /// <summary>A new or changed declaration replaces the saved user. Saved changes stay unless they bar the hooks.</summary>
    public void Write()
    {
        string file = options.Config.AclFile;
        Dictionary<string, string> saved = ReadFile(file);
        Dictionary<string, string> known = File.Exists(file) ? StateFolder.ReadPairs(options.Own.DeclaredUsers) : [];
        Dictionary<string, string> declared = All();
        _unchanged.Clear();
        foreach ((string name, string declaration) in declared)
        {
            bool isUsable = name != options.User || Admits(saved.GetValueOrDefault(name, ""), options.Password);
            if (isUsable && known.TryGetValue(name, out string? origin) && origin.Split(' ')[0] == HashOf(declaration))
                _unchanged[name] = origin;
            else if (name == "default" && new SavedPassword(options).Read(options.Own) is string password)
                saved[name] = WithPassword(declaration, password);
            else
                saved[name] = declaration;
        }
        // A file that the server has saved stays as it is, so that a start needs no free space.
        if (_unchanged.Count < declared.Count)
            WriteFile(saved);
    }

    /// <summary>Does to the saved default user what requirepass does, also if the server has crashed since.</summary>
    public void SavePassword(string password)
    {
        Dictionary<string, string> saved = ReadFile(options.Config.AclFile);
        if (!saved.TryGetValue("default", out string? rules))
            return;
        saved["default"] = WithPassword(rules, password);
        WriteFile(saved);
    }

    /// <summary>Notes what the declarations have resulted in, so that hooks can tell that from changes at run time.</summary>
    public void Describe(Dictionary<string, string> rules) =>
        StateFolder.WritePairs(
            options.Own.DeclaredUsers,
            All()
                .ToDictionary(
                    user => user.Key,
                    user => _unchanged.GetValueOrDefault(user.Key) ?? $"{HashOf(user.Value)} {rules.GetValueOrDefault(user.Key)}"
                )
        );

    private static string PasswordRule(string password) => password.Length > 0 ? $"#{Hash(password)}" : "nopass";

    private static string WithPassword(string rules, string password) =>
        string.Join(
            ' ',
            rules
                .Split(' ')
                .Where(rule => rule is not ("nopass" or ['#' or '>' or '<' or '!', ..]))
                .Append(PasswordRule(password))
        );

    private void WriteFile(Dictionary<string, string> users) =>
        StateFolder.Write(
            options.Config.AclFile,
            string.Concat(users.Values.Order(StringComparer.Ordinal).Select(user => $"user {user}\n"))
        );
}
