using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Redis.Copying;

/// <summary>The target cannot follow the source's commands. A new snapshot may get past the cause.</summary>
internal sealed class ReplayException(string reason) : HookException(reason);
