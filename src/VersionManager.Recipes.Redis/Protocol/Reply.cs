namespace VersionManager.Recipes.Redis.Protocol;

/// <summary>A response or a logged command. Nested arrays are flattened, and nil is an empty string.</summary>
/// <param name="Values">Raw text.</param>
/// <param name="Error">The first error, also one inside the response to EXEC.</param>
internal sealed record Reply(List<string> Values, string? Error)
{
    public bool IsOk => Error is null;
}
