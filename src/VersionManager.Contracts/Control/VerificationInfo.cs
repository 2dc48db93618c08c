namespace VersionManager.Contracts.Control;

/// <summary>What one run of a hook has compared between a copy and its source. A long list ends with "N more".</summary>
/// <param name="Member">The address of the node that ran the hook.</param>
/// <param name="Phase">The hook's <c>VM_PHASE</c>: precopy, final, verify, follow or waiting.</param>
/// <param name="Time">When the hook exited.</param>
/// <param name="Method">What was compared, and how.</param>
/// <param name="Objects">The tables, indexes or key spaces that were found equal.</param>
/// <param name="Items">Their rows or keys.</param>
/// <param name="Bytes">Their size; 0 if unknown.</param>
/// <param name="Coverage">The share of the data that is known to be equal, from 0 to 1.</param>
/// <param name="Differences">The objects that differ.</param>
/// <param name="Repaired">The objects that differed, and were copied or built again.</param>
/// <param name="NotCompared">What was left out, each as "OBJECT: REASON".</param>
public record VerificationInfo(
    string Member,
    string Phase,
    DateTimeOffset Time,
    string Method,
    long Objects,
    long Items,
    long Bytes,
    double Coverage,
    IReadOnlyList<string> Differences,
    IReadOnlyList<string> Repaired,
    IReadOnlyList<string> NotCompared
)
{
    /// <summary>The warnings about repairs, one for each member that made some.</summary>
    public static IEnumerable<string> DescribeRepairs(string application, IEnumerable<VerificationInfo> records) =>
        from record in records
        from name in record.Repaired
        group name by record.Member into member
        select $"The copy of {application} on {member.Key} differed from its source, and was repaired: "
            + string.Join(", ", member.Distinct());
}
