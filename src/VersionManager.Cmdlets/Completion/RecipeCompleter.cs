using System.Collections;
using VersionManager.Fleet.Recipes;

namespace VersionManager.Cmdlets;

/// <summary>Completes the names of the module's recipes.</summary>
public sealed class RecipeCompleter : WordCompleter
{
    private protected override IEnumerable<string> Words(IDictionary boundParameters) => RecipeCatalog.BuiltIn.Names;
}
