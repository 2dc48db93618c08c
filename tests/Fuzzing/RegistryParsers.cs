using System.Security.Authentication;
using System.Text;
using VersionManager.Fleet.Registries;

namespace VersionManager.Fuzzing;

/// <summary>The parsers of image references and of Docker's configuration.</summary>
internal static class RegistryParsers
{
    public static void ReadReference(byte[] input)
    {
        if (ImageReference.Parse(Encoding.UTF8.GetString(input)) is { } image && ImageReference.Parse(image.ToString()) != image)
            throw new InvalidOperationException("A reference is read as it was written.");
    }

    public static void ReadConfig(byte[] input)
    {
        try
        {
            _ = DockerConfig.Find(input, "registry.test");
        }
        catch (AuthenticationException)
        {
            // The pull fails with this message.
        }
    }
}
