using System.Security.Authentication;
using System.Text;
using System.Text.Json;
using OrasProject.Oras.Registry.Remote.Auth;
using VersionManager.Contracts;

namespace VersionManager.Fleet.Registries;

/// <summary>The parts of Docker's <c>config.json</c> that <c>docker login</c> writes.</summary>
internal sealed record DockerConfig(
    Dictionary<string, DockerConfig.Login?>? Auths,
    string? CredsStore,
    Dictionary<string, string?>? CredHelpers
)
{
    private static readonly JsonSerializerOptions Json = new() { PropertyNameCaseInsensitive = true };

    /// <summary>The user's Docker folder.</summary>
    public static string Folder =>
        Environment.GetEnvironmentVariable("DOCKER_CONFIG") is { Length: > 0 } folder
            ? folder
            : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".docker");

    /// <summary>Finds the credential helper of a registry, or else its stored credential, which may be empty.</summary>
    /// <exception cref="AuthenticationException">The file is malformed. The message quotes none of it.</exception>
    public static (string? Helper, Credential Stored) Find(byte[] content, string registry)
    {
        try
        {
            string text = TextFile.Decode(content);
            DockerConfig? config = string.IsNullOrWhiteSpace(text) ? null : JsonSerializer.Deserialize<DockerConfig>(text, Json);
            if ((EntryOf(config?.CredHelpers, registry) ?? config?.CredsStore) is { Length: > 0 } helper)
                return (helper, default);
            if (EntryOf(config?.Auths, registry) is not { } login)
                return default;
            string?[] pair = [login.Username, login.Password];
            if (!string.IsNullOrEmpty(login.Auth))
                pair = Encoding.UTF8.GetString(Convert.FromBase64String(login.Auth)).Split(':', 2);
            return pair is [var user, var password]
                ? (null, new Credential(user, password, login.IdentityToken, login.RegistryToken))
                : throw new FormatException();
        }
        catch (JsonException error)
        {
            throw new AuthenticationException($"line {error.LineNumber + 1} is malformed");
        }
        catch (FormatException)
        {
            throw new AuthenticationException("'auth' is not USER:PASSWORD in Base64");
        }
    }

    /// <summary>The name under which Docker stores a registry's credential.</summary>
    public static string KeyOf(string registry) =>
        registry == ImageReference.DockerHub ? "https://index.docker.io/v1/" : registry;

    // Other tools and older versions of Docker write URLs as keys.
    private static T? EntryOf<T>(Dictionary<string, T?>? entries, string registry)
        where T : class =>
        entries?.GetValueOrDefault(KeyOf(registry))
        ?? entries?.FirstOrDefault(entry => ImageReference.Canonical(HostOf(entry.Key)) == registry).Value;

    private static string HostOf(string key) => key.Split("://", 2)[^1].Split('/')[0].ToLowerInvariant();

    /// <summary>An entry of <c>auths</c>.</summary>
    internal sealed record Login(string? Auth, string? Username, string? Password, string? IdentityToken, string? RegistryToken);
}
