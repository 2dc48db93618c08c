using System.Globalization;
using MySqlConnector;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Servers;
using static VersionManager.Recipes.Mysql.Copying.Variables;

namespace VersionManager.Recipes.Mysql.Copying;

/// <summary>Carries SET PERSIST and SET GLOBAL to the target.</summary>
internal sealed class Settings(ServerPair servers)
{
    private readonly SettingFacts _facts = SettingFacts.Observe(servers);

    /// <summary>Records the variables before the first client. In variables_info, SET SESSION looks like SET GLOBAL.</summary>
    public static void RecordStart(StateFolder state, Session server) =>
        StateFolder.Save(
            state.Started,
            server.Pairs(server.Dialect.GlobalVariables).ExceptBy(Own, pair => pair.Key).ToDictionary()
        );

    /// <summary>The source's options that decide which words a full-text index has.</summary>
    public static string[] ForIndexes(Session source)
    {
        const string Words = "variable_name RLIKE '_token_size$|^innodb_ft_enable_stopword$|^ft_m.._word_len$'";
        return [.. source.Rows($"{source.Dialect.GlobalVariables} AND {Words}").Select(row => $"--{row[0]}={row[1]}")];
    }

    /// <summary>Carries the variables only if either server's have changed since the last call in this cutover.</summary>
    public static void CarryChanges(ServerPair servers)
    {
        string file = Options.Temporary("vmproxy-carried");
        if (File.Exists(file) && File.ReadAllText(file) == Present())
            return;
        File.Delete(file);
        string source = Describe(servers.Source);
        new Settings(servers).Carry();
        File.WriteAllText(file, source + Describe(servers.Target));

        string Present()
        {
            string[] both = ["", ""];
            Concurrently.Run(() => both[0] = Describe(servers.Source), () => both[1] = Describe(servers.Target));
            return string.Concat(both);
        }

        string Describe(Session server)
        {
            var variables = server.Pairs(server.Dialect.GlobalVariables).ExceptBy(Own, pair => pair.Key).Concat(server.Persisted);
            return servers.Cutover.Id + string.Join('\0', variables);
        }
    }

    /// <summary>Returns the variables that take effect only when the target restarts.</summary>
    public List<string> Carry()
    {
        Dictionary<string, string> wanted = _facts.Source.Saved;
        Dictionary<string, string> present = _facts.Target.Saved;
        foreach (string name in present.Keys.Where(name => !wanted.ContainsKey(name) && _facts.Source.Now.ContainsKey(name)))
            servers.Target.Execute($"RESET PERSIST IF EXISTS {Session.Identifier(name)}");
        foreach ((string name, string value) in wanted.Except(present).Where(pair => _facts.Target.Now.ContainsKey(pair.Key)))
            Set("PERSIST_ONLY", name, value);
        return
        [
            .. _facts
                .Carried()
                .Where(name =>
                    !Set("GLOBAL", name, _facts.Source.Now[name]) && (wanted.ContainsKey(name) || present.ContainsKey(name))
                ),
        ];
    }

    // Returns false if the variable is read-only.
    private bool Set(string scope, string name, string value)
    {
        // Switches that only 8.4 has.
        if (name == "optimizer_switch")
            value = string.Join(
                ',',
                value.Split(',').Where(flag => _facts.Target.Now[name].Contains(flag.Split('=')[0], StringComparison.Ordinal))
            );
        bool isNumber = decimal.TryParse(
            value,
            NumberStyles.AllowDecimalPoint | NumberStyles.AllowLeadingSign,
            CultureInfo.InvariantCulture,
            out _
        );
        try
        {
            string assignment = $"{Session.Identifier(name.Split('.'))} = {(isNumber ? value : Session.Literal(value))}";
            return servers.Target.TryExecute(MySqlErrorCode.IncorrectGlobalLocalVariable, $"SET {scope} {assignment}");
        }
        catch (HookException error)
        {
            throw new HookException($"Cannot carry the variable {name} over. {error.Message}");
        }
    }
}
