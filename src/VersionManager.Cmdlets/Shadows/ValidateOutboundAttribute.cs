using System.Management.Automation;
using VersionManager.Contracts.Shadows;

namespace VersionManager.Cmdlets;

/// <summary>Accepts the destinations of <see cref="OutboundRule"/>.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class ValidateOutboundAttribute : ValidateEnumeratedArgumentsAttribute
{
    protected override void ValidateElement(object element)
    {
        try
        {
            _ = OutboundRule.Parse(element as string ?? "");
        }
        catch (FormatException error)
        {
            throw new ValidationMetadataException(error.Message, error);
        }
    }
}
