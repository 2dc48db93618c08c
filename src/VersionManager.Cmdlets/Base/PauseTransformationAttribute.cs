using System.Globalization;
using System.Management.Automation;
using VersionManager.Fleet.Releases;

namespace VersionManager.Cmdlets;

/// <summary>Converts a pause limit to a TimeSpan. PowerShell itself would read 2 as ticks and '2' as days.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class PauseTransformationAttribute : ArgumentTransformationAttribute
{
    /// <inheritdoc/>
    public override object? Transform(EngineIntrinsics engineIntrinsics, object? inputData)
    {
        if (inputData is null)
            return null;
        // An unquoted 2s is a 16-bit integer, and 2d a decimal. PowerShell's conversion returns them as they were typed.
        string text = (string)LanguagePrimitives.ConvertTo(inputData, typeof(string), CultureInfo.InvariantCulture);
        return PauseLimit.Parse(text) is long milliseconds
            ? new TimeSpan(milliseconds * TimeSpan.TicksPerMillisecond)
            : throw new ArgumentTransformationMetadataException(
                $"'{text}' is not a pause limit from 1 ms to 1 hour. Give seconds, a TimeSpan, or text such as '500ms' or '2s'."
            );
    }
}
