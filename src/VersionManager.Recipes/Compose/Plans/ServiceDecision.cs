using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;

namespace VersionManager.Recipes.Compose.Plans;

/// <summary>Where the Compose file puts the data.</summary>
/// <param name="Volume">The mount that has it, with the target that it needs.</param>
/// <param name="Place">As in <see cref="Release"/>.</param>
/// <param name="Change">What must change in the file before the image finds the volume, as a sentence; else null.</param>
internal sealed record DataLocation(Mount Volume, string Place, string? Change);

/// <summary>Judges the service as the Compose file describes it.</summary>
internal static class ServiceDecision
{
    // With these on the command line, the server would not read the upgrade's settings, or its data would be elsewhere.
    private static readonly string[] Reserved = ["config_file", "data_directory", "unix_socket_directories"];

    public static void RequireSupported(Service service)
    {
        if (service.Replicas != 1)
            throw new HookException($"{service.Name} has {service.Replicas} replicas, and vmcompose upgrades one server.");
        if (service.HasSubpath)
            throw new HookException($"{service.Name} mounts a subpath of a volume, which vmcompose does not support.");
        if (service.NetworkGuests.FirstOrDefault() is string guest)
            throw new HookException(
                $"{guest} has network_mode service:{service.Name}, and would lose its network in the switch."
            );
    }

    /// <param name="service">The service.</param>
    /// <param name="data">Its PGDATA.</param>
    /// <param name="imageVolumes">Where Docker mounts an anonymous volume, unless the service has a mount there.</param>
    public static DataLocation Locate(Service service, string data, string[] imageVolumes)
    {
        data = Path.TrimEndingDirectorySeparator(data);
        Mount[] mounts =
        [
            .. service.Mounts.Where(mount => mount is { Kind: "volume" or "bind", Source: not "", IsReadOnly: false }),
        ];
        string declared = imageVolumes.Where(data.IsAtOrBelow).MaxBy(path => path.Length) ?? "";
        Mount? volume = mounts.Where(mount => data.IsAtOrBelow(mount.Target)).MaxBy(mount => mount.Target.Length);
        string? change = null;
        if (volume is null || volume.Target.Length < declared.Length)
        {
            Mount? misplaced = mounts.FirstOrDefault(mount =>
                mount.Target is "/var/lib/postgresql" or "/var/lib/postgresql/data"
            );
            if (misplaced is null || declared == "")
                throw new HookException($"{service.Name} needs a named volume or a bind mount for its data in {data}.");
            change =
                $"In the volumes of {service.Name}, change {misplaced.Target} to {declared}, where this image keeps its data.";
            volume = misplaced with { Target = declared };
        }
        if (service.Mounts.FirstOrDefault(mount => mount.Source != volume.Source && mount.Target.IsBelow(data)) is { } inner)
            throw new HookException($"{inner.Target} is mounted inside the data directory, and cannot move with it.");
        string place = data[volume.Target.Length..].TrimStart('/');
        return VolumeLayout.IsPlainPlace(place)
            ? new(volume, place, change)
            : throw new HookException($"PGDATA is {data}. Below its volume, it may have only 60 letters, digits and _ . - /");
    }

    /// <summary>The arguments of postgres in a container's command.</summary>
    public static string[] Arguments(string[] command)
    {
        string[] words = [.. command.SkipWhile(word => word.EndsWith("entrypoint.sh", StringComparison.Ordinal))];
        if (words is [string program, .. string[] rest] && !program.StartsWith('-'))
        {
            words =
                Path.GetFileName(program) == "postgres"
                    ? rest
                    : throw new HookException(
                        $"The service's command runs {program}. vmcompose needs postgres with its options."
                    );
        }
        foreach ((string name, string value) in Settings(words))
        {
            if (Reserved.Contains(name) || (name == "wal_level" && value != "logical"))
            {
                throw new HookException(
                    $"The service's command sets {name}, which would override the settings for replication. Move it out of the "
                        + "command, and apply that with the old image first."
                );
            }
        }
        return words;
    }

    private static IEnumerable<(string Name, string Value)> Settings(string[] words)
    {
        for (int index = 0; index < words.Length; index++)
        {
            string? setting = words[index] switch
            {
                "-c" => words.ElementAtOrDefault(++index),
                ['-', 'c' or '-', .. string rest] => rest,
                ['-', 'D', ..] => "data_directory",
                ['-', 'k', ..] => "unix_socket_directories",
                _ => null,
            };
            if (setting?.Trim().Split('=', 2) is [string name, .. string[] value])
                yield return (name.Replace('-', '_').ToLowerInvariant(), string.Concat(value));
        }
    }
}
