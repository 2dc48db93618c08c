using System.Net;
using System.Text;
using VersionManager.Contracts.Rollouts;
using VersionManager.GatewayService.Proxies;

namespace VersionManager.GatewayService.Canaries;

/// <summary>Decides which requests belong to a canary (docs/reference/rollouts.md).</summary>
internal sealed class CanarySelector(CanaryRule rule)
{
    private readonly CanaryAddresses _addresses = new(rule);

    // The gateway reads header values as Latin-1, so that their bytes pass unchanged.
    private readonly string _headerValue = Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(rule.HeaderValue ?? ""));

    /// <summary>Gives the same result each time it is called for a request.</summary>
    public bool Selects(HttpContext context)
    {
        if (rule.HeaderName is { } header && context.Request.Headers[header].Contains(_headerValue))
            return true;
        IPAddress client = ForwardedHeaders.ClientOf(context);
        if (rule.Cookie is not { } cookie || rule.Percent == 0)
            return _addresses.Selects(client);
        return _addresses.Lists(client)
            || CanaryHash.BucketOf(Encoding.Latin1.GetBytes(CanaryCookie.GetOrIssue(context, cookie))) < rule.Percent;
    }
}
