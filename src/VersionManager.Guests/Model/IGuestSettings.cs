namespace VersionManager.Guests.Model;

/// <summary>The node's settings for applications. They travel in commands only, so no guest record contains them.</summary>
public interface IGuestSettings
{
    /// <summary>The environment variables that override those of a version's release.</summary>
    IReadOnlyDictionary<string, string> EnvironmentOf(string application, Version version);

    /// <summary>Removes the application's secrets from the end of its log, which may start in the middle of one.</summary>
    string RedactTail(string application, string tail);
}
