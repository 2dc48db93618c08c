using System.Management.Automation;
using VersionManager.Fleet.Rollouts;

namespace VersionManager.Cmdlets;

/// <summary>A cmdlet that changes an application's latest rollout.</summary>
public abstract class ExistingRolloutCmdlet : RolloutCmdlet
{
    /// <summary>The application's name.</summary>
    [Parameter(Mandatory = true, Position = 0, ValueFromPipelineByPropertyName = true)]
    [ArgumentCompleter(typeof(ApplicationCompleter))]
    [ValidateNotNullOrEmpty]
    public string Application { get; set; } = "";

    private protected override string Subject => Application;

    /// <summary>Whether the command works without all members, and must not wait for a silent one.</summary>
    private protected virtual bool IsUrgent => true;

    private protected override void Process(string subject, NodeReference[] nodes, RolloutAuthor author) =>
        Process(Execute((_, work) => new RolloutSurvey(author, work).FindAsync(subject, nodes, IsUrgent)));

    private protected abstract void Process(RolloutTarget target);
}
