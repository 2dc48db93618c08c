using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Cutovers;

/// <summary>
/// What a recipe does with one pair of servers when <see cref="CutoverDriver"/> calls it. A step can be killed and repeated.
/// The optional ones belong to hooks that a recipe may leave out of its recipe.json.
/// </summary>
public interface ICutoverSteps
{
    /// <summary>Chooses a method, and runs every check for it. Leaves no change.</summary>
    /// <exception cref="HookException">A refusal prevents further checks.</exception>
    Decision Decide(CopyHistory history);

    /// <summary>Copies with the plan's method while the source serves, and compares the result.</summary>
    /// <exception cref="SetbackException">Another method may succeed.</exception>
    void Precopy(CutoverPlan plan);

    /// <summary>Completes the copy while clients wait.</summary>
    void FinalCopy(CutoverPlan plan);

    /// <summary>Runs after a commit or an abort, also if no plan was made.</summary>
    void CleanUp();

    void Pause() => throw Lacks("pause");

    void Verify() => throw Lacks("verify");

    void Resume() => throw Lacks("resume");

    /// <summary>Reports on a finished pre-copy that waits for the operator.</summary>
    void WatchCopy() => throw Lacks("follow");

    /// <summary>Keeps the older version up to date after an upgrade, and reports whether a rollback would be quick.</summary>
    void Follow() => throw Lacks("follow");

    void Unfollow() => throw Lacks("follow");

    /// <summary>
    /// Copies everything to the older version at a limited rate, and lets it follow again. Its data stays until the copy is
    /// complete. The checks of a rollback must not have to wait for this step.
    /// </summary>
    void RebuildFollower(CutoverPlan plan) => throw new HookException("This recipe's older version never follows.");

    private static HookException Lacks(string hook) => new($"This recipe has no {hook} hook.");
}
