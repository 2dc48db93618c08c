using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Tests;

public sealed class HookTests
{
    [Fact]
    public void ForEach_ItemFailsAfterAnotherHasBegun_KeepsItsOwnActivity()
    {
        var hook = new Hook(new Dictionary<string, string>(), TextWriter.Null);
        using var steps = new Barrier(2);

        Assert.Throws<HookException>(() => hook.ForEach(["failing", "other"], 2, name =>
            {
                hook.Activity = name;
                steps.SignalAndWait();
                if (name == "other")
                    hook.Activity = "later";
                steps.SignalAndWait();
                if (name == "failing")
                    throw new HookException("It has failed.");
            }));

        Assert.Equal("failing", hook.Activity);
    }
}
