using VersionManager.GatewayService.Comparison.Responses;
using VersionManager.GatewayService.Routes;

namespace VersionManager.GatewayService.Voting;

/// <summary>One version's response to a read.</summary>
/// <param name="Route">The version.</param>
/// <param name="Response">The whole response; null if there is none, or it could not be buffered.</param>
/// <param name="IsUnbuffered">Whether the response is a stream or too large.</param>
internal sealed record Ballot(Route Route, ResponseSnapshot? Response = null, bool IsUnbuffered = false)
{
    /// <summary>Whether the version leaves the read to an older one, which is no opinion.</summary>
    public bool Abstains => Response is { } response && Route.IsOlder(response.Status);

    /// <summary>Whether it can be part of a majority.</summary>
    public bool Counts => Response is { Status: < StatusCodes.Status500InternalServerError } && !Abstains;
}
