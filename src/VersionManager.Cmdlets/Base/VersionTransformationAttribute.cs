using System.Collections;
using System.Globalization;
using System.Management.Automation;
using System.Management.Automation.Language;
using System.Management.Automation.Runspaces;
using VersionManager.Contracts;
using VersionManager.Contracts.Releases;

namespace VersionManager.Cmdlets;

/// <summary>
/// Converts an argument such as <c>1.2.3</c> or <c>v1.2.3</c> to a version.
/// Refuses a version that has become a number: PowerShell reads 1.10 without quotes as 1.1, which is another version. A number
/// that the command itself spells out, as in <c>-Version 1.10</c>, is taken as it is written.
/// </summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class VersionTransformationAttribute : ArgumentTransformationAttribute
{
    /// <inheritdoc/>
    public override object? Transform(EngineIntrinsics engineIntrinsics, object? inputData) =>
        (inputData is PSObject wrapped ? wrapped.BaseObject : inputData) is IEnumerable several and not string
            ? several.Cast<object?>().Select(Of).ToArray()
            : Of(inputData);

    private static object? Of(object? item) =>
        (item is PSObject wrapped ? wrapped.BaseObject : item) switch
        {
            int and >= 0 and int whole => new Version(whole, 0),
            double number => Parse(Written(number, LanguagePrimitives.ConvertTo<string>(item))),
            // PowerShell reads some commit hashes as numbers, such as 123456d.
            string { Length: > 0 } or long or decimal => Parse(LanguagePrimitives.ConvertTo<string>(item).Trim()),
            float number => throw Refusal(number.ToString(CultureInfo.InvariantCulture)),
            _ => item,
        };

    private static Version Parse(string text)
    {
        if (VersionText.TryParse(text, out Version? version))
            return version;
        // v2 is 2.0, as the number 2 is.
        return text is ['v' or 'V', ..] && VersionText.TryParse(text + ".0", out version)
            ? version
            : throw new ArgumentTransformationMetadataException(ReleaseRules.NotAVersion(text));
    }

    /// <summary>The number as the command spells it.</summary>
    /// <param name="number">The number.</param>
    /// <param name="text">Its text. The engine keeps that of some numbers, and not that of 1.5 or of a list's items.</param>
    private static string Written(double number, string text)
    {
        if (text != number.ToString(CultureInfo.InvariantCulture))
            return text;
        // The innermost statement that runs is the one with the command.
        string command = Runspace.DefaultRunspace?.Debugger?.GetCallStack().FirstOrDefault()?.Position?.Text ?? "";
        Parser.ParseInput(command, out Token[] tokens, out _);
        string[] spellings = [.. tokens.OfType<NumberToken>().Where(t => number.Equals(t.Value)).Select(t => t.Text).Distinct()];
        return spellings.Length == 1 ? spellings[0] : throw Refusal(text);
    }

    private static ArgumentTransformationMetadataException Refusal(string text) =>
        new($"Quote the version, as in '1.10'. Without quotes it is the number {text}, and PowerShell takes 1.10 for 1.1.");
}
