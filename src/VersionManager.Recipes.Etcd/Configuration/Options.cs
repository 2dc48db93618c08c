using System.Text;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Etcd.Configuration;

/// <summary>The recipe's variables, and the flags of this version's etcd. docs/recipes/etcd.md describes them.</summary>
internal sealed class Options(Hook hook, Settings settings)
{
    public const string Loopback = "127.0.0.1";

    /// <summary>The variables with which the recipe logs in.</summary>
    public static readonly Option[] Credentials = [Variable.RootPassword, Variable.RootCertificate, Variable.RootKey];

    public static readonly Rule NoStateFolder = Rule.Refusal(
        "The etcd recipe needs a state folder: all other files of a guest are lost when it stops.",
        "Set -State."
    );

    public Hook Hook => hook;

    public Settings Settings => settings;

    public string State => StateOf(hook);

    public bool IsShadow => hook["VM_SHADOW"] is not null;

    /// <summary>Whether the node's programs and the other version reach the guest's 127.0.0.1.</summary>
    public bool HasLoopbackClients => hook["VM_LOOPBACK_CLIENTS"] is not null;

    /// <summary>Whether the client port is open to other hosts.</summary>
    public bool AdmitsOtherHosts => this["listen-client-urls"] is { } urls && urls != ClientUrl(Loopback);

    public int ClientPort => Variable.ClientPort.Number(hook);

    public int PeerPort => Variable.PeerPort.Number(hook);

    /// <summary>The bytes per second that a rehearsal reads from the source to compare them; 0 for no limit.</summary>
    public long VerifyRate => (long)Variable.VerifyRate.Number(hook) << 20;

    public bool HasClientTls => settings.HasTls("client");

    public bool HasPeerTls => settings.HasTls("peer");

    /// <summary>Behind NAT, members know each other by their advertised addresses.</summary>
    public string OwnAddress => hook["VM_ADVERTISED_ADDRESS"] ?? hook.Require("VM_ADDRESS");

    /// <summary>The older version's guest, or the newer one's during a reverse cutover.</summary>
    public string OtherGuest => hook["VM_PREDECESSOR_ADDRESS"] ?? "169.254.77.2";

    public string OlderState => $"{hook["VM_PREDECESSOR_STATE"] ?? "/nonexistent"}/0";

    /// <summary>The value that the user gave to a flag, as an argument or as a variable.</summary>
    public string? this[string flag] =>
        settings.OriginOf(flag) switch
        {
            null => hook[Settings.VariableOf(flag)],
            Settings.Stated when settings[flag] != "" => settings[flag],
            _ => null,
        };

    /// <summary>Hooks do not see the start command's flags, so they read what it has recorded.</summary>
    public static Options OfHook(Hook hook)
    {
        string[] flags = ["listen-client-urls", "listen-peer-urls", "cert-file", "peer-cert-file"];
        return new(hook, RecordedIn(StateOf(hook)) ?? AddVariables(hook, new(), flags));
    }

    public static Options OfStart(Hook hook, string help, string[] arguments)
    {
        var defaults = Settings.FromHelp(help);
        // The help omits the first, and the recipe changes the second.
        defaults.Set("unsafe-no-fsync", Settings.Default, "false");
        defaults.Set("heartbeat-interval", Settings.Default, Variable.Heartbeat.Default!);
        var options = new Options(hook, AddVariables(hook, defaults, [.. defaults.Names]).AddFlags(arguments));
        // Earlier recipes recorded the help's "localhost" although they listened everywhere. The address tells them apart.
        if (options.HasLoopbackClients && options["listen-client-urls"] is null)
            options.Settings.Set("listen-client-urls", Settings.Default, options.ClientUrl(Loopback));
        return options;
    }

    public static Settings? RecordedIn(string state) =>
        Files.ReadOrEmpty($"{state}/control/settings") is { Length: > 0 } raw ? Settings.Parse(RawText.Decode(raw)) : null;

    public string ClientUrl(string host) => $"{(HasClientTls ? "https" : "http")}://{host}:{ClientPort}";

    public string PeerUrl(string host) => $"{(HasPeerTls ? "https" : "http")}://{host}:{PeerPort}";

    /// <summary>One word for each credential. They may have been set after the supervisor started.</summary>
    public string[] EncodeCredentials() =>
        [.. Credentials.Select(option => Convert.ToBase64String(Encoding.UTF8.GetBytes(option.Text(hook) ?? "")))];

    public Options WithCredentials(string[] words)
    {
        Hook changed = hook;
        foreach ((Option option, string word) in Credentials.Zip(words))
            changed = changed.With(option.Name, Encoding.UTF8.GetString(Convert.FromBase64String(word)));
        return new(changed, settings);
    }

    private static string StateOf(Hook hook) =>
        hook["VM_STATE"]?.Split(':')[0] ?? throw new HookException($"{NoStateFolder.Of()}");

    // Variables that name no flag may be secrets.
    private static Settings AddVariables(Hook hook, Settings settings, string[] flags)
    {
        foreach (string flag in flags)
        {
            if (hook[Settings.VariableOf(flag)] is string value)
                settings.Set(flag, Settings.Stated, value);
        }
        return settings;
    }
}
