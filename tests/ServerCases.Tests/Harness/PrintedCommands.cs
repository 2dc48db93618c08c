using System.Text.RegularExpressions;

namespace VersionManager.ServerCases.Harness;

/// <summary>Lets a test run a remedy as it is printed.</summary>
public static class PrintedCommands
{
    /// <summary>The first group of a pattern in the messages of a finding. The test fails if there is none.</summary>
    public static string CommandIn(this Output output, string id, string pattern = @"[Rr]un (.+?)\.( |$)")
    {
        Match? match = output
            .Findings.Where(finding => finding.Id == id)
            .Select(finding => Regex.Match(finding.Message, pattern))
            .FirstOrDefault(each => each.Success);
        Assert.True(match is not null, $"No {id} matches '{pattern}' in: {output.Text}");
        return match.Groups[1].Value;
    }
}
