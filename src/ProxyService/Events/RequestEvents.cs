using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Writes;

namespace VersionManager.ProxyService.Events;

/// <summary>Describes control requests. Bodies may be invalid or hold secrets, so only selected fields are quoted.</summary>
internal static class RequestEvents
{
    /// <summary>The event of a request; null if it needs none.</summary>
    public static AppEventInfo? Of(AuditedRequest request)
    {
        (string? application, Version? version) = Target(request);
        if (request is { Body: RolloutLockRequest asked, Response: RolloutLock held })
            return OfLock(application, asked, held);
        if (request is { Body: RepairRequest repair, Response: RepairResult result })
            return RepairEvents.Of(application, version, repair, result);
        if (request is { Route: "DELETE /v1/rollouts/{application}/lock", Refusal: null })
            return new(EventKind.Lock, application, null, $"Gave up the rollout lock of {application}.")
            {
                Id = request.Parameter("token") is { Length: <= 64 } token ? $"{token}/end" : null,
            };
        if (Action(request, $"{application ?? "an application"} {version}".TrimEnd()) is not { } action)
            return null;
        string text =
            action
            + (string.Join(", ", Options(request.Body).OfType<string>()) is { Length: > 0 } options ? $" ({options})" : "");
        return request.Refusal is { } code
            ? new(EventKind.Request, application, version, $"{text}: refused with {code}.", EventSeverity.Warning)
            : new(EventKind.Request, application, version, $"{text}.");
    }

    private static AppEventInfo? OfLock(string? application, RolloutLockRequest asked, RolloutLock held) =>
        held.Token != asked.Token
            ? new(
                EventKind.Lock,
                application,
                null,
                $"Was denied the rollout lock of {application}, which {held.Holder} holds.",
                EventSeverity.Warning
            )
        : held.Renewals == 0
            ? new(EventKind.Lock, application, null, $"Took the rollout lock of {application}{(asked.Force ? " by force" : "")}.")
            {
                Id = held.Token,
            }
        : null;

    private static (string? Application, Version? Version) Target(AuditedRequest request)
    {
        string? named = request.Parameter("application");
        (string? application, Version? version) = request.Body switch
        {
            NewGuestRequest body => (body.Application, body.Version),
            SyncVersionRequest body => (body.Application, body.Version),
            StartMigrationRequest body => (body.Application, body.To),
            SchemaMigration body => (named, body.Version),
            RegisterPortRequest body => (body.Application, null),
            Contracts.Tracing.ProbeRequest body => (named, body.Version),
            FolderGrant body => (named, body.Version),
            RollBackRequest body => (named, body.Version),
            SwitchRequest body => (named, body.Version),
            HandoverRequest body => (named, body.Version),
            _ => (named, ReleaseRules.Version(request.Parameter("version") ?? "", out Version? parsed) is null ? parsed : null),
        };
        return (application is not null && ReleaseRules.Application(application) is null ? application : null, version);
    }

    private static string? Action(AuditedRequest request, string target)
    {
        bool isRefused = request.Refusal is not null;
        // A refused name may be a mistyped NAME=secret.
        string? setting = isRefused ? "a setting" : request.Parameter("name");
        return request.Route switch
        {
            // Checks and file transfers.
            "POST /v1/traffic/{application}/plan"
            or "POST /v1/handovers/{application}/plan"
            or "POST /v1/rollouts/{application}/verify"
            or "POST /v1/versions/{application}/verify-key"
            or "POST /v1/writes/{application}/{version}/plan"
            or "POST /v1/fleet/request"
            or "POST /v1/events"
            or "DELETE /v1/traces/{application}/{id}"
            or "PUT /v1/shadows/{application}/lease"
            or "POST /v1/releases/{application}/{version}/files"
            or "PUT /v1/releases/{application}/{version}/files/{sha256}" => null,

            // If these succeed, another event says more.
            "PUT /v1/traces/{application}/{id}" => isRefused ? $"Trace {target}" : null,
            "PUT /v1/deployments/{application}" => isRefused ? $"Record the deployment of {target}" : null,
            "POST /v1/releases" => isRefused ? "Upload a release" : null,
            "PUT /v1/rollouts/{application}" => isRefused ? $"Change the rollout of {target}" : null,
            "PUT /v1/rollouts/{application}/lock" => isRefused ? $"Take the rollout lock of {target}" : null,

            "DELETE /v1/rollouts/{application}/lock" => $"Give up the rollout lock of {target}",
            "POST /v1/releases/{application}/{version}/commit" when request.Body is CommitReleaseRequest { Shadow: not null } =>
                $"Start a shadow of {target}",
            "PUT /v1/comparisons/{application}" => $"Start a comparison with the shadow of {target}",
            "DELETE /v1/shadows/{application}" => $"Remove the shadow of {target}",
            "POST /v1/releases/{application}/{version}/commit" => $"Publish {target}",
            "POST /v1/upgrades" => $"Upgrade to {target}",
            "DELETE /v1/upgrades/{application}/{version}" => $"Cancel the upgrade to {target}",
            "POST /v1/versions/{application}/rollback" => $"Roll back {target}",
            "POST /v1/versions/{application}/{version}/stop" => $"Stop {target}",
            "POST /v1/versions/{application}/{version}/prune" => $"Prune {target}",
            "DELETE /v1/versions/{application}/{version}/clients" => $"Disconnect the clients of {target}",
            "POST /v1/guests" => $"Start a guest of {target}",
            "DELETE /v1/guests/{application}/{version}" => $"Remove the guest of {target}",
            "POST /v1/guests/{application}/{version}/commands" or "POST /v1/guests/{application}/{version}/attach" =>
                $"Run a command in {target}",
            "POST /v1/traces/{application}/{id}/probes" => $"Send a traced probe to {target}",
            "POST /v1/handovers/{application}" => $"{(request.Body as HandoverRequest)?.Kind.ToString() ?? "Hand over"} {target}",
            "POST /v1/units/{application}/start" => $"Start the unit of {target}",
            "POST /v1/units/{application}/stop" => $"Stop the unit of {target}",
            "POST /v1/units/{application}/reload" => $"Reload the unit of {target}",
            "POST /v1/migrations" => $"Migrate state to {target}",
            "PUT /v1/migrations/{application}/schema" => $"Record the schema migration of {target}",
            "POST /v1/migrations/{application}/schema" => $"Run the schema migration of {target}",
            "DELETE /v1/migrations/{application}" => $"Cancel the migration of {target}",
            "POST /v1/traffic/{application}/switch" => $"Switch to {target}",
            "POST /v1/traffic/{application}/copy" => $"Copy data to {target}",
            "POST /v1/traffic/{application}/compare" => $"Compare the data of {target}",
            "POST /v1/traffic/{application}/rebuild" => $"Rebuild the older version of {target}",
            "DELETE /v1/traffic/{application}/switch" => $"Cancel the cutover of {target}",
            "POST /v1/traffic/{application}/members" => $"Add cluster members of {target}",
            "PUT /v1/settings/{application}/{name}" => $"Set {setting} of {target}",
            "DELETE /v1/settings/{application}/{name}" => $"Remove {setting} of {target}",
            "POST /v1/settings/{application}/{name}/reapply" => $"Reapply the change to {setting} of {target}",
            "POST /v1/deployments/{application}/restore" => $"Undo the failed deployment of {target}",
            "PUT /v1/deployments/{application}/worker" => $"Allow or forbid the worker of {target}",
            "POST /v1/gateway-settings/{application}" => $"Change the gateway settings of {target}",
            "POST /v1/gateways/{application}/compensations" => $"Run the compensate hook of {target}",
            "POST /v1/writes/{application}/{version}/repairs" => $"Repair the writes of {target}",
            "POST /v1/folders/{application}" => $"Grant a host path to {target}",
            "POST /v1/folders/{application}/revoke" => $"Revoke a host path of {target}",
            "POST /v1/ports" => $"Register a port for {target}",
            "DELETE /v1/ports/{protocol}/{port}" =>
                $"Unregister port {request.Parameter("port")}/{request.Parameter("protocol")}",
            "DELETE /v1/peers/{address}" => $"Forget the peer {request.Parameter("address")}",
            "PUT /v1/fleet" => "Install a fleet certificate",
            _ => request.Route,
        };
    }

    private static string?[] Options(object? body) =>
        body switch
        {
            StopVersionRequest stop =>
            [
                If(stop.Obsolete, "permanently"),
                If(stop.RemoveState, "deleting its state"),
                If(stop.SkipMigration, "without migration"),
                If(stop.Force, "forced"),
                stop.Reason,
            ],
            RollBackRequest rollback => [If(rollback.Obsolete, "permanently"), rollback.Reason],
            SwitchRequest cutover =>
            [
                If(cutover.AcceptDataLoss, "accepting data loss"),
                .. Consent.Of(cutover.Accept).Names.Select(name => $"accepting {name}"),
                If(cutover.SkipMigration, "without migration"),
                .. (cutover.Exclude ?? []).Select(member => $"excluding {member}"),
            ],
            CommitReleaseRequest commit => [If(!commit.Start && commit.Shadow is null, "without starting it")],
            SetGatewayRequest gateway => [If(gateway.Journal == true, "journal on"), If(gateway.Journal == false, "journal off")],
            SetSettingRequest setting => [If(setting.NoRollback, "without rollback")],
            FolderGrant grant => [$"{grant.Kind}".ToLowerInvariant(), grant.HostPath],
            RegisterPortRequest port => [$"{port.Port}/{port.Protocol}".ToLowerInvariant()],
            // Only the program, even if a whole command line was passed as one word.
            GuestCommandLine { Command: [{ } program, ..] } => [program.Split([' ', '\t', '\n', '='])[0]],
            _ => [],
        };

    private static string? If(bool condition, string text) => condition ? text : null;
}
