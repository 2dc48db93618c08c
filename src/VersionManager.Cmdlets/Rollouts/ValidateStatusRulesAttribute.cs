using System.Management.Automation;
using VersionManager.Contracts.Rollouts;

namespace VersionManager.Cmdlets;

/// <summary>Rejects text that is not a <see cref="StatusRule"/>.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class ValidateStatusRulesAttribute : ValidateEnumeratedArgumentsAttribute
{
    protected override void ValidateElement(object element)
    {
        if (StatusRule.Parse($"{element}") is null)
            throw new ValidationMetadataException(
                $"'{element}' is not a rule. Write '[METHOD] /PATH [STATUS]' without a query, "
                    + "such as '/legacy/* 410' or 'POST /orders/{id} 4xx'."
            );
    }
}
