using VersionManager.Recipes.Etcd;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Mysql;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql;
using VersionManager.Recipes.Redis;

if (args is not [string recipe, string command, .. string[] arguments])
{
    Console.Error.WriteLine("usage: vmrecipe RECIPE HOOK [ARGUMENT...]. The scripts in a release's recipe folder run it.");
    return 2;
}

Libc.SetUmask(0b000_111_111);
var hook = Hook.OfThisProcess(command == HostPhases.Command ? Console.Error : Console.Out);
if (command == "check" && new Cutover(hook).IsChecked)
    return 0;
return hook.Run(() =>
    recipe switch
    {
        "etcd" => EtcdRecipe.Run(hook, command, arguments),
        "mysql" => MysqlRecipe.Run(hook, command, arguments),
        "postgresql" => PostgresqlRecipe.Run(hook, command, arguments),
        "redis" => RedisRecipe.Run(hook, command, arguments),
        _ => throw new HookException($"There is no recipe '{recipe}'."),
    }
);
