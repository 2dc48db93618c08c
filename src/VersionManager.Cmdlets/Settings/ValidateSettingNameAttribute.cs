using System.Management.Automation;
using VersionManager.Contracts.Control;

namespace VersionManager.Cmdlets;

/// <summary>Rejects a malformed setting name before it reaches a prompt or a node's log.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class ValidateSettingNameAttribute : ValidateEnumeratedArgumentsAttribute
{
    /// <inheritdoc/>
    protected override void ValidateElement(object element)
    {
        if (SettingRules.CheckName(element as string ?? "") is { } fault)
            throw new ValidationMetadataException(fault);
    }
}
