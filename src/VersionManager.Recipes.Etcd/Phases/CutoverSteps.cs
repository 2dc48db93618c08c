using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Etcd.Configuration;

namespace VersionManager.Recipes.Etcd.Phases;

internal sealed class CutoverSteps(Options options) : ICutoverSteps, IDisposable
{
    private readonly VersionPair _pair = new(options);

    public Decision Decide(CopyHistory history) => new(CopyMethod.Physical, new Check(_pair).Run());

    // Only a snapshot preserves revisions and leases, so a switch copies nothing before the pause.
    public void Precopy(CutoverPlan plan)
    {
        if (options.IsShadow)
            new ShadowCopy(_pair).Precopy();
        else
            SourceCheck.CheckV2(_pair);
    }

    public void Pause() => new Pause(_pair).Begin();

    public void FinalCopy(CutoverPlan plan)
    {
        if (options.IsShadow)
            new ShadowCopy(_pair).RestoreSeed();
        else
            new FinalCopy(_pair).Run();
    }

    public void Verify()
    {
        if (options.IsShadow)
            new ShadowCopy(_pair).Verify();
        else
            new Verify(_pair).Run();
    }

    public void Resume() => new Pause(_pair).End();

    public void CleanUp() => new Pause(_pair).CleanUp();

    public void Dispose() => _pair.Dispose();
}
