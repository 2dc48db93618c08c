using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.ProxyService.Cutovers;
using VersionManager.ProxyService.Cutovers.Following;
using VersionManager.ProxyService.Reporting;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Control;

/// <summary><c>/v1/traffic</c>: which versions get clients, and cutovers between them.</summary>
internal sealed class TrafficEndpoints(
    TrafficReport report,
    CutoverRunner cutovers,
    CopyComparison comparison,
    FollowerRebuild rebuild,
    VersionTable versions,
    Func<NodeInfo> node
) : Endpoints
{
    public override void Map(IEndpointRouteBuilder routes)
    {
        // Lists active versions and cutovers.
        routes.MapGet("/v1/traffic", Ok(Json.TrafficList, WatchAsync));
        // Checks a switch or copy on every member without changing anything.
        routes.MapPost("/v1/traffic/{application}/plan", Ok(Json.SwitchPlan, PlanAsync));
        // Starts or continues a cutover with this node as its leader; 204 if none is needed.
        routes.MapPost("/v1/traffic/{application}/switch", http => SwitchAsync(http, copyOnly: false));
        // Starts a cutover that waits after its pre-copy until this node gets a switch request.
        routes.MapPost("/v1/traffic/{application}/copy", http => SwitchAsync(http, copyOnly: true));
        // Compares the copy with its source while the request is open.
        routes.MapPost("/v1/traffic/{application}/compare", Ok(Json.VerificationInfo, CompareAsync));
        // Starts a new copy to the older version, if it no longer follows.
        routes.MapPost("/v1/traffic/{application}/rebuild", Ok(Json.TrafficInfo, RebuildAsync));
        // Aborts the cutover, unless this node has already prepared.
        routes.MapDelete("/v1/traffic/{application}/switch", NoContent(Cancel));
        // Adds members to a cluster.
        routes.MapPost("/v1/traffic/{application}/members", NoContent(AddMembersAsync));
    }

    private Task<TrafficList> WatchAsync(HttpContext http)
    {
        (long after, TimeSpan wait) = Requests.Watch(http);
        return report.WatchAsync(Requests.Query(http, "application"), after, wait, http.RequestAborted);
    }

    private async Task<SwitchPlan> PlanAsync(HttpContext http) =>
        await cutovers.DryRunAsync(Requests.Application(http), await ReadSwitchAsync(http), http.RequestAborted);

    private async Task SwitchAsync(HttpContext http, bool copyOnly)
    {
        string application = Requests.Application(http);
        SwitchRequest request = await ReadSwitchAsync(http);
        if (request.CopyOnly && !copyOnly)
            throw Requests.Invalid("'copyOnly' does not apply to a switch.", $"Send it to /v1/traffic/{application}/copy.");
        if (await cutovers.SwitchAsync(application, request with { CopyOnly = copyOnly }, http.RequestAborted))
            await Answers.WriteAsync(http, report.Of(application).Cutover!, Json.CutoverInfo, StatusCodes.Status202Accepted);
        else
            http.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private Task<VerificationInfo> CompareAsync(HttpContext http)
    {
        string application = Requests.Application(http);
        Version? version = Requests.Query(http, "version") is { } text ? Requests.Key(application, text).Version : null;
        return comparison.RunAsync(application, version, http.RequestAborted);
    }

    private async Task<TrafficInfo> RebuildAsync(HttpContext http)
    {
        string application = Requests.Application(http);
        var consent = Consent.Parse(Requests.Query(http, "accept"));
        await rebuild.StartAsync(Requests.Key(application, Requests.Query(http, "version")), consent, http.RequestAborted);
        return report.Of(application);
    }

    private void Cancel(HttpContext http)
    {
        string application = Requests.Application(http);
        if (!cutovers.TryCancel(application))
            throw new RefusalException(ProblemCode.NotFound, $"No cutover of '{application}' is running.");
    }

    private async Task AddMembersAsync(HttpContext http)
    {
        AddMembersRequest request = await Requests.ReadAsync(http, Json.AddMembersRequest);
        CheckAddresses(
            "members",
            request.Members ?? throw Requests.Invalid("'members' is missing.", "List the members' addresses.")
        );
        versions.Apply(Requests.Application(http), new TrafficEvent.MembersNamed([node().Address, .. request.Members]));
    }

    private static async Task<SwitchRequest> ReadSwitchAsync(HttpContext http)
    {
        SwitchRequest request = await Requests.ReadAsync(http, Json.SwitchRequest);
        Requests.Key(Requests.Application(http), request.Version?.ToString());
        CheckAddresses("exclude", request.Exclude ?? []);
        CheckAddresses("include", request.Include ?? []);
        CheckAddresses("members", request.Members ?? []);
        return request;
    }

    private static void CheckAddresses(string field, IReadOnlyList<string> addresses)
    {
        if (addresses.Count > Cluster.MaximalSize)
            throw Requests.Invalid($"{field}: a cluster has at most {Cluster.MaximalSize} members.");
        foreach (string address in addresses.Where(address => !Cluster.IsAddress(address)))
            throw Requests.Invalid($"{field}: '{address}' is not an IPv4 address.", "Write the address that Get-VmNode shows.");
    }
}
