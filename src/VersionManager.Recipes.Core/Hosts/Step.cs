using VersionManager.Contracts.Findings;

namespace VersionManager.Recipes.Hosts;

/// <summary>One change of a handover. It can be repeated, and undone even if it has not run or not finished.</summary>
/// <remarks>Creating a step must not need the server, because a revert lists the steps while that is stopped.</remarks>
public abstract record Step
{
    public const string RemovesRecipeFiles = "The recipe's files are removed from the data folder.";

    /// <summary>A sentence for the plan; null if the step only waits or checks, or if a finding describes it.</summary>
    public abstract string? Description { get; }

    /// <summary>Likewise for <see cref="Undo"/>.</summary>
    public virtual string? UndoDescription => null;

    /// <summary>What keeps the step from running, found while the plan is made.</summary>
    public virtual IEnumerable<Finding> Check() => [];

    /// <summary>Likewise for <see cref="Undo"/>.</summary>
    public virtual IEnumerable<Finding> CheckUndo() => Check();

    public abstract void Apply();

    public virtual void Undo() { }

    /// <summary>The step that undoes this one, as an export does with those of an import.</summary>
    public Step Reversed() => new ReversedStep(this);

    private sealed record ReversedStep(Step Inner) : Step
    {
        public override string? Description => Inner.UndoDescription;

        public override IEnumerable<Finding> Check() => Inner.CheckUndo();

        public override void Apply() => Inner.Undo();

        public override void Undo() => Inner.Apply();
    }
}

/// <summary>A recipe's own code, which has only the service's rights.</summary>
public sealed record ServiceStep(string? Text, Action Change, Action? Revert = null) : Step
{
    public override string? Description => Text;

    public override void Apply() => Change();

    public override void Undo() => Revert?.Invoke();
}
