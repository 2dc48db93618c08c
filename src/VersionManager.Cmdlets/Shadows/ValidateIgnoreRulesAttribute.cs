using System.Management.Automation;
using VersionManager.Contracts.Comparisons;

namespace VersionManager.Cmdlets;

/// <summary>Accepts a list of <see cref="IgnoreRule"/>.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class ValidateIgnoreRulesAttribute : ValidateArgumentsAttribute
{
    protected override void Validate(object arguments, EngineIntrinsics engineIntrinsics)
    {
        try
        {
            _ = IgnoreRule.ParseAll(arguments as string[]);
        }
        catch (FormatException error)
        {
            throw new ValidationMetadataException(error.Message, error);
        }
    }
}
