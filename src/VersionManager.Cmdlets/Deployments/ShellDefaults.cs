using System.Collections;
using System.Management.Automation;
using System.Reflection;

namespace VersionManager.Cmdlets;

/// <summary>Reads $PSDefaultParameterValues, which can supply what a deployment file must not hold, such as a password.</summary>
internal static class ShellDefaults
{
    /// <summary>The default of a cmdlet's parameter; null if it has none, or conflicting ones.</summary>
    public static object? Find(PSCmdlet caller, PropertyInfo parameter)
    {
        if (
            caller.GetVariableValue("PSDefaultParameterValues") is not IDictionary { Count: > 0 } defaults
            || LanguagePrimitives.IsTrue(defaults["Disabled"])
        )
            return null;
        CmdletAttribute cmdlet = parameter.ReflectedType!.GetCustomAttribute<CmdletAttribute>()!;
        string[] names = [parameter.Name, .. parameter.GetCustomAttribute<AliasAttribute>()?.AliasNames ?? []];
        string[] keys = [.. defaults.Keys.OfType<string>().Where(Applies)];
        if (keys.Where(key => !WildcardPattern.ContainsWildcardCharacters(key)).ToArray() is [_, ..] exact)
            keys = exact;
        if (keys.Select(key => defaults[key]).Distinct().ToArray() is not [var value])
            return null;
        value = value is ScriptBlock script ? script.InvokeReturnAsIs() : value;
        return value is PSObject wrapped ? wrapped.BaseObject : value;

        bool Applies(string key) =>
            key.Split(':', StringSplitOptions.TrimEntries) is [var command, var name]
            && new NameFilter([command]).Matches($"{cmdlet.VerbName}-{cmdlet.NounName}")
            && names.Any(new NameFilter([name]).Matches);
    }
}
