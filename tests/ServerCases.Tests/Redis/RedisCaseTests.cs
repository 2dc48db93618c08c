using VersionManager.ServerCases.Batches;
using static VersionManager.ServerCases.Redis.RedisBuild;

namespace VersionManager.ServerCases.Redis;

[Trait(Servers.Trait, Servers.Debian)]
public sealed class RedisDebianCaseTests(DebianBatch batch) : CaseTests<DebianBatch>(batch);

[Trait(Servers.Trait, Servers.Debian)]
public sealed class RedisDebianLogicalCaseTests(DebianLogicalBatch batch) : CaseTests<DebianLogicalBatch>(batch);

public sealed class RedisToValkeyCaseTests(ValkeyBatch batch) : CaseTests<ValkeyBatch>(batch);

public sealed class Redis8ToValkeyCaseTests(Redis8ValkeyBatch batch) : CaseTests<Redis8ValkeyBatch>(batch);

public sealed class DebianBatch() : RedisBatch(Debian, Debian, isLogicalForward: false, isLogicalBack: false)
{
    public override string Name => "debian";
}

public sealed class DebianLogicalBatch() : RedisBatch(Debian, Debian, isLogicalForward: true, isLogicalBack: true)
{
    public override string Name => "debian-logical";

    protected override Release Newer => base.Newer.WithVariable("REDIS_COPY", "logical");
}

public sealed class ValkeyBatch() : RedisBatch(Debian, Valkey, isLogicalForward: false, isLogicalBack: true)
{
    public override string Name => "valkey";
}

public sealed class Redis8ValkeyBatch() : RedisBatch(Redis8, Valkey, isLogicalForward: true, isLogicalBack: true)
{
    public override string Name => "redis8-valkey";
}
