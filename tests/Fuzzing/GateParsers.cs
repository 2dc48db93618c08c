using System.Text;
using VersionManager.Contracts.Health;
using VersionManager.Contracts.Rollouts;
using VersionManager.GatewayService.Statistics;

namespace VersionManager.Fuzzing;

/// <summary>Reads a text as a rule of -AcceptStatus, and as a request's path.</summary>
internal static class GateParsers
{
    public static void ReadStatusRule(byte[] input)
    {
        string text = Encoding.UTF8.GetString(input);
        if (StatusRule.Parse(text) is { } rule && StatusRule.Parse($"{rule}") != rule)
            throw new InvalidOperationException($"{rule} is read as another rule.");

        string route = new RouteCatalog(TimeProvider.System).Find("GET", text, 200).Name;
        if (StatusRule.Parse($"{route} 404")?.Covers(new RouteCount(route, 404, UrlKind.Known, 1)) != true)
            throw new InvalidOperationException($"The rule that a verdict suggests does not accept {route}.");
    }
}
