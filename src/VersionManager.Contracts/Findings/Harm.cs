namespace VersionManager.Contracts.Findings;

/// <summary>What can happen if a command goes on despite a finding.</summary>
public enum Harm
{
    /// <summary>Nothing is lost, exposed or silently wrong. A job may be slower, or fail with an error.</summary>
    None,

    /// <summary>Acknowledged writes, files or backups are lost.</summary>
    Loss,

    /// <summary>Somebody can connect, read or run something that they could not before, or is locked out.</summary>
    Access,

    /// <summary>Clients get other results, or a job succeeds without effect.</summary>
    WrongResult,
}
