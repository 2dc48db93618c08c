using VersionManager.Contracts.Control;
using VersionManager.Contracts.Rollouts;
using VersionManager.ProxyService.Rollouts;
using VersionManager.ProxyService.Traffic;

namespace VersionManager.ProxyService.Control;

/// <summary><c>/v1/rollouts</c>: rollout records and their locks.</summary>
internal sealed class RolloutEndpoints(RolloutReport report, RolloutIntake intake, IRolloutCoordinator coordinator) : Endpoints
{
    public override void Map(IEndpointRouteBuilder routes)
    {
        // Lists the latest rollout of each application.
        routes.MapGet("/v1/rollouts", Ok(Json.IReadOnlyListRolloutStatus, ListAsync));
        // Returns the record, the lock and this node's progress.
        routes.MapGet("/v1/rollouts/{application}", Ok(Json.RolloutStatus, GetAsync));
        // Stores a record unless it is outdated, and returns the current one.
        routes.MapPut("/v1/rollouts/{application}", Ok(Json.RolloutStatus, PutAsync));
        // Checks a record's signature without storing it.
        routes.MapPost("/v1/rollouts/{application}/verify", NoContent(VerifyAsync));
        // Takes or renews the lock, and returns its holder.
        routes.MapPut("/v1/rollouts/{application}/lock", Ok(Json.RolloutLock, LockAsync));
        // Releases the lock that has this token.
        routes.MapDelete("/v1/rollouts/{application}/lock", NoContent(UnlockAsync));
    }

    private async Task<IReadOnlyList<RolloutStatus>> ListAsync(HttpContext http) => await report.ListAsync(http.RequestAborted);

    private Task<RolloutStatus> GetAsync(HttpContext http)
    {
        (long after, TimeSpan wait) = Requests.Watch(http);
        return report.WatchAsync(Requests.Application(http), after, wait, http.RequestAborted);
    }

    private async Task<RolloutStatus> PutAsync(HttpContext http)
    {
        RolloutEnvelope envelope = await Requests.ReadAsync(http, Json.RolloutEnvelope);
        await intake.AcceptAsync(Requests.Application(http), envelope, RecordSource.Operator, http.RequestAborted);
        return await GetAsync(http);
    }

    private async Task VerifyAsync(HttpContext http)
    {
        RolloutEnvelope envelope = await Requests.ReadAsync(http, Json.RolloutEnvelope);
        await intake.VerifyAsync(Requests.Application(http), envelope, http.RequestAborted);
    }

    private async Task<RolloutLock> LockAsync(HttpContext http)
    {
        RolloutLockRequest request = await Requests.ReadAsync(http, Json.RolloutLockRequest);
        if (
            request is not { Token.Length: >= 1 and <= 64, Holder.Length: >= 1 and <= 256, Seconds: >= 1 and <= 300 }
            || !request.Token.All(char.IsAsciiLetterOrDigit)
        )
            throw Requests.Invalid(
                "The lock request is invalid.",
                "Give a token of up to 64 letters and digits, a holder of up to 256 characters, and 1 to 300 seconds."
            );

        return await coordinator.LockAsync(
            Requests.Application(http),
            request with
            {
                Holder = PrintableText.Of(request.Holder),
            },
            http.RequestAborted
        );
    }

    private async Task UnlockAsync(HttpContext http)
    {
        string token = Requests.Query(http, "token") ?? throw Requests.Invalid("'token' is missing.");
        await coordinator.UnlockAsync(Requests.Application(http), token, http.RequestAborted);
    }
}
