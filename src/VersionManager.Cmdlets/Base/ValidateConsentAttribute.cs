using System.Management.Automation;
using VersionManager.Contracts.Findings;

namespace VersionManager.Cmdlets;

/// <summary>Checks the names that <c>-Accept</c> is given.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class ValidateConsentAttribute : ValidateEnumeratedArgumentsAttribute
{
    protected override void ValidateElement(object element)
    {
        if (!Consent.IsName($"{element}"))
            throw new ValidationMetadataException(
                $"'{element}' is neither the id that a refusal has named, nor one of Loss, Access and WrongResult."
            );
    }
}
