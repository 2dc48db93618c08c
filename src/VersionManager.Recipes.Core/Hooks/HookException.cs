namespace VersionManager.Recipes.Hooks;

/// <summary>A failure whose message is written for the operator.</summary>
public class HookException(string message, Exception? cause = null) : Exception(message, cause);
