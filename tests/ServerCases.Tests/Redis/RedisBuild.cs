namespace VersionManager.ServerCases.Redis;

/// <summary>The server of a release. Without micromamba, a test of any but the first two is skipped.</summary>
public enum RedisBuild
{
    /// <summary>Redis 7.0.</summary>
    Debian,

    /// <summary>Valkey, or Debian's server without micromamba.</summary>
    Latest,
    Valkey,
    Redis74,
    Redis8,
}
