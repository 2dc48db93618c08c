using VersionManager.Contracts.Control;

namespace VersionManager.ProxyService.Cutovers.Local;

/// <summary>One member of a cutover, as the coordinator drives it. Disposing of a member that has not prepared aborts.</summary>
internal interface ICutoverMember : IAsyncDisposable
{
    /// <summary>The member's address.</summary>
    string Address { get; }

    /// <summary>Runs a phase. <see cref="CutoverPhase.Check"/> comes first, and joins the cutover.</summary>
    /// <exception cref="RefusalException">The phase failed, or the member has aborted.</exception>
    Task RunAsync(CutoverPhase phase, CancellationToken cancellation);
}
