using VersionManager.Contracts.Comparisons;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Gateways;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Settings;
using VersionManager.ProxyService.ShadowRecords;
using VersionManager.ProxyService.Shadows;

namespace VersionManager.ProxyService.Control;

/// <summary><c>/v1/comparisons</c>: what an application's gateway has found by mirroring requests to its shadow.</summary>
internal sealed class ComparisonEndpoints(
    ShadowTable shadows,
    ShadowRunner runner,
    ReleaseStore store,
    NodeGateways gateways,
    SettingStore settings
) : Endpoints
{
    public override void Map(IEndpointRouteBuilder routes)
    {
        // Returns the comparison with the shadow, after waiting up to 3 s for repeated reads.
        routes.MapGet("/v1/comparisons/{application}", Ok(Json.ComparisonInfo, ReadAsync));
        // Restarts the counts with new ignore rules.
        routes.MapPut("/v1/comparisons/{application}", NoContent(RestartAsync));
    }

    private async Task<ComparisonInfo> ReadAsync(HttpContext http)
    {
        string application = Requests.Application(http);
        ShadowRecord shadow = RequireMirrored(application);
        ComparisonInfo? info = await gateways.ComparisonAsync(application, http.RequestAborted);
        if (info?.ShadowId != shadow.Info.Id)
            throw Unavailable(application);
        return ComparisonRedaction.Apply(info, settings.RedactorOf(application));
    }

    private async Task RestartAsync(HttpContext http)
    {
        string application = Requests.Application(http);
        ComparisonRules rules = await Requests.ReadAsync(http, Json.ComparisonRules);
        try
        {
            IgnoreRule.ParseAll(rules.Ignore);
        }
        catch (FormatException e)
        {
            throw Requests.Invalid(e.Message, "docs/reference/comparison-rules.md describes ignore rules.");
        }
        RequireMirrored(application);
        if (!await gateways.RestartComparisonAsync(application, rules, http.RequestAborted))
            throw Unavailable(application);
    }

    private ShadowRecord RequireMirrored(string application)
    {
        ShadowRecord? shadow = shadows.Find(application);
        if (shadow is not { IsLive: true })
            throw new RefusalException(
                ProblemCode.ShadowNotFound,
                shadow?.Info.Reason is { } reason
                    ? $"The shadow of '{application}' has failed on this node: {reason}"
                    : $"'{application}' has no shadow on this node.",
                "Start one with Publish-AppVersion -Shadow."
            );
        if (new[] { shadow.Key, shadow.Source }.Any(key => store.Find(key) is { Manifest.Gateway: not { Program: null } }))
            throw Requests.Invalid(
                $"'{application}' has no HTTP gateway, so its requests cannot be mirrored.",
                "Both versions need a gateway section without a program. Test-AppRelease -Rehearse works with any protocol."
            );
        return shadow.Mirror is not null
            ? shadow
            : throw new RefusalException(
                ProblemCode.NotFound,
                $"The shadow of '{application}' gets no requests yet.",
                "Wait until Get-AppShadow shows that it runs."
            );
    }

    private RefusalException Unavailable(string application)
    {
        // The gateway loses a crashed shadow's route before the next periodic check sees the crash.
        if (shadows.Find(application) is { } shadow)
            runner.FailIfCrashed(shadow);
        RequireMirrored(application);
        return new RefusalException(
            ProblemCode.NotFound,
            $"The HTTP gateway of '{application}' does not respond, or does not mirror requests.",
            "vmproxy status shows why a gateway does not run."
        );
    }
}
