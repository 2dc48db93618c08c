using System.Security.Cryptography.X509Certificates;
using VersionManager.Recipes.Etcd.Configuration;
using VersionManager.Recipes.Etcd.Instance;
using VersionManager.Recipes.Etcd.Servers;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Etcd.Phases;

/// <summary>The check hook: refuses a cutover that would lose something, and changes nothing.</summary>
internal sealed class Check(VersionPair pair)
{
    private const long MiB = 1 << 20;
    private readonly Hook _hook = pair.Hook;
    private readonly Options _options = pair.Options;

    public void Run()
    {
        CheckSupervisors();
        if (Describe(pair.TargetState) is not [string targetVersion, string ports, string quota, string token])
            throw new HookException($"Version {pair.To} started on a full disk. Restart its guest.");
        if (ports != $"{_options.ClientPort}/{_options.PeerPort}")
            throw new HookException($"Version {pair.To} uses the ports {ports}, not {_options.ClientPort}/{_options.PeerPort}.");
        CheckTls("client", "cert-file");
        CheckTls("peer", "peer-cert-file");

        string version = "";
        Attempt.Require(
            () => version = pair.Source.Clients.ReadVersion(),
            $"Version {pair.From} does not respond. It needs a quorum and must listen on {_options.ClientUrl("0.0.0.0")}."
        );
        Programs.RequireSupported(version);
        long size = pair.Source.ReadStatus().DbSize;
        int members = SourceCheck.Run(pair).Addresses.Length;
        CheckGateway();
        bool hasAuthentication = pair.Source.Session.HasAuthentication();
        if (hasAuthentication)
            CheckAuthentication(token);
        CheckSpace(size, long.TryParse(quota, out long bytes) && bytes != 0 ? bytes : 2048 * MiB);
        CheckSettings();
        _ = _options.VerifyRate;
        if (pair.Cutover.IsForward)
        {
            CheckWayBack(hasAuthentication);
            foreach (string warning in KnownBugs.Warnings(version, targetVersion, members, hasAuthentication))
                _hook.Warn(warning);
        }
        _hook.Print(
            $"etcd {version} to {targetVersion}: clients wait for a restore of {(size + MiB - 1) / MiB} MiB and an election."
        );
    }

    // etcd's version, its ports, its quota, and the type of token that the release states.
    private static string[] Describe(StateFolder state) => state.Read("control/server").TrimEnd('\n').Split(' ');

    private bool HasOtherUser(StateFolder state) =>
        state.Has("control") && !Attempt.Succeeds(() => new Programs(_hook).System("test").With("-O", state["control"]).Run());

    private void CheckSupervisors()
    {
        if (HasOtherUser(pair.TargetState))
            throw new HookException($"Version {pair.To} runs as another user. Both releases need the same -User.");
        if (!pair.Cutover.IsForward && !pair.TargetState.Control.Exists)
        {
            throw new HookException(
                $"Version {pair.To} was not started by the etcd recipe and cannot restore a snapshot. "
                    + "To go back, publish its etcd with -Recipe etcd under a higher version number."
            );
        }
        if (!pair.OwnState.Control.Exists)
            throw new HookException($"The start command of version {_hook["VM_VERSION"]} must end with 'exec recipe/start.sh'.");
        if (pair.TargetState.IsActive)
            throw new HookException($"Version {pair.To} has not been deactivated.");
    }

    private void CheckTls(string purpose, string flag)
    {
        bool hasTls = _options.Settings.HasTls(purpose);
        // A target that records no settings has a recipe without TLS.
        if (hasTls != (Options.RecordedIn(_options.OlderState)?.HasTls(purpose) ?? (hasTls && pair.Cutover.IsForward)))
            throw new HookException($"Versions {pair.From} and {pair.To} must both use TLS for {purpose}s, or neither.");
        string? file = pair.Cutover.IsForward ? _options[flag] : Options.RecordedIn(_options.OlderState)?[flag];
        // This guest does not see the older release's own files.
        if (!hasTls || file is null || (!pair.Cutover.IsForward && !Libc.IsReadable(file)))
            return;
        X509Certificate2 certificate = Tls.Read(file)[0];
        (DateTime start, DateTime end) = (certificate.NotBefore.ToUniversalTime(), certificate.NotAfter.ToUniversalTime());
        if (DateTime.UtcNow < start || DateTime.UtcNow > end)
            throw new HookException($"The certificate {file} of version {pair.To} is valid only from {start:u} to {end:u}.");
    }

    // Earlier recipes ask the source through its JSON gateway.
    private void CheckGateway()
    {
        if (!new SnapshotSocket(pair.TargetState).Exists && _options["enable-grpc-gateway"] is ['0' or 'f' or 'F', ..])
            throw new HookException($"Version {pair.From} needs etcd's option --enable-grpc-gateway.");
    }

    private void CheckAuthentication(string token)
    {
        pair.Source.RequireRoot();
        if (token != "")
            return;
        // A simple token holds a Raft index. etcd waits for that index before it rejects the token, and a restore resets it.
        throw new HookException(
            $"Clients with simple authentication tokens hang after a restore. Start version {pair.To} with "
                + "ETCD_AUTH_TOKEN=jwt,... or, if your clients use certificates or log in again after a timeout, "
                + "ETCD_AUTH_TOKEN=simple."
        );
    }

    private void CheckSpace(long size, long quota)
    {
        if (quota > 0 && size >= quota)
        {
            throw new HookException(
                $"The database has {size} bytes, but version {pair.To} allows {quota}. Raise ETCD_QUOTA_BACKEND_BYTES."
            );
        }
        // The snapshot, its restored copy, and two preallocated segments of the write-ahead log.
        (long needed, long free) = ((2 * size) + (128 * MiB), Files.FreeBytes(pair.TargetState.Root));
        if (free < needed)
            throw new HookException($"The restore needs {needed / MiB} MiB of disk space, but {free / MiB} MiB are free.");
    }

    private void CheckSettings()
    {
        Settings source = ReadSettings(pair.From, pair.Source, pair.SourceState);
        Settings target = ReadSettings(pair.To, pair.Target, pair.TargetState);
        // The peer port may have no authentication.
        if (target.OriginOf("listen-peer-urls") != Settings.Stated && !pair.Source.IsRunning)
        {
            throw new HookException(
                $"The peer port of version {pair.From} is local, but version {pair.To} opens it to the network. "
                    + $"To accept that, start it with ETCD_LISTEN_PEER_URLS={_options.PeerUrl("0.0.0.0")}."
            );
        }
        CheckListener("listen-client-urls", source, target);
        CheckListener("listen-peer-urls", source, target);
        SettingsComparison.Run(_hook, source, target);
    }

    private void CheckListener(string flag, Settings source, Settings target)
    {
        static bool IsLocal(string url) => Uri.TryCreate(url, UriKind.Absolute, out Uri? parsed) && parsed.IsLoopback;

        if (
            source.OriginOf(flag) != Settings.Stated
            || target.OriginOf(flag) == Settings.Stated
            || !source[flag]!.Split(',').All(IsLocal)
        )
            return;
        string change = $"Version {pair.From} listens only at {source[flag]}, but version {pair.To} admits other hosts.";
        _hook.Warn(pair.Cutover.IsForward ? throw new HookException($"{change} State {Settings.VariableOf(flag)}.") : change);
    }

    private Settings ReadSettings(string version, Server server, StateFolder state)
    {
        if (Options.RecordedIn(state.Root) is Settings recorded)
            return recorded;
        _hook.Warn($"Version {version} does not record its settings. Most of its ETCD_ variables cannot be compared.");
        var settings = new Settings();
        if (Describe(state) is [_, _, _, not "" and string token])
            settings.Set("auth-token", Settings.Observed, token);
        // A target without a quorum does not respond, and the cutover must be able to repair it.
        if (server == pair.Source || Attempt.Succeeds(() => server.Clients.ReadVersion()))
            ObservedSettings.AddTo(settings, server, _options);
        return settings;
    }

    private void CheckWayBack(bool hasAuthentication)
    {
        if (!pair.SourceState.ManagesWrites)
        {
            _hook.Warn(
                $"After the switch, an alarm blocks writes to version {pair.From}. "
                    + $"If you go back while version {pair.To} is down, run 'etcdctl alarm disarm'."
            );
        }
        string? obstacle =
            HasOtherUser(pair.SourceState) ? "runs as another user"
            : !pair.SourceState.Control.Exists ? "was not started by the etcd recipe"
            : hasAuthentication && Describe(pair.SourceState) is [_, _, _, ""] ? "does not state ETCD_AUTH_TOKEN"
            : null;
        if (obstacle is not null)
            _hook.Warn($"The way back will be refused, because version {pair.From} {obstacle}.");
    }
}
