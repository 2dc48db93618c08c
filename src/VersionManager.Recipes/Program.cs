using VersionManager.Recipes;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Os;

if (args is not [string recipe, string command, .. string[] arguments])
{
    Console.Error.WriteLine("usage: vmrecipe RECIPE HOOK [ARGUMENT...]. The scripts in a release's recipe folder run it.");
    return 2;
}

Libc.SetUmask(0b000_111_111);
var hook = Hook.OfThisProcess(command == HostPhases.Command ? Console.Error : Console.Out);
return hook.Run(() => AllRecipes.Named(recipe).Run(hook, command, arguments));
