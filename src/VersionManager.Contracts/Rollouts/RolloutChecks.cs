using System.Net;
using System.Net.Sockets;
using VersionManager.Contracts.Releases;

namespace VersionManager.Contracts.Rollouts;

/// <summary>Validates rollout records. Each method returns what is wrong, or null.</summary>
public static class RolloutChecks
{
    /// <summary>The longest record, in characters.</summary>
    public const int MaximalLength = 256 << 10;

    private const int MaximalAddresses = 1024;

    /// <summary>Checks a whole record, whose fields may be missing.</summary>
    public static string? Fault(RolloutRecord? record) =>
        record switch
        {
            not { Application: not null, Id: not null, Version: not null, Members: not null, Gates: not null } =>
                "it needs application, id, version, members and gates.",
            _ when ReleaseRules.Application(record.Application) is { } fault => $"application: {fault}",
            _ when record.Id.Length != 16 || !record.Id.All(char.IsAsciiHexDigitLower) =>
                "id must be 16 lowercase hexadecimal digits.",
            _ when !VersionCode.Fits(record.Version) => "version is out of range.",
            not {
                Number: >= 1 and < int.MaxValue,
                Term: >= 0 and < int.MaxValue,
                Revision: >= 0 and < int.MaxValue,
                Step: >= 0
            } => "number, term, revision or step is out of range.",
            _ when record.Publication is < 0 or > 1_000_000 || int.IsOddInteger(record.Publication) =>
                "publication must be an even number from 0 to 1,000,000.",
            _ when record.Tombstone?.IsWellFormed() == false => "tombstone is malformed.",
            _ when !Enum.IsDefined(record.State) => "state is unknown.",
            _ when !record.Members.All(member =>
                    member?.Name is not null && IsAddress(member.Address) && Enum.IsDefined(member.Stage)
                ) => "each member needs a name, an IPv4 address and a stage.",
            _ when record.Members.GroupBy(member => member.Address).FirstOrDefault(same => same.Count() > 1) is { } twins =>
                $"more than one member has the address {twins.Key}.",
            { Gates: not { MinimumSample: >= 0, MaxErrorIncrease: >= 0 and <= 100, MaxLatencyRatio: >= 1, MaxRestarts: >= 0 } } =>
                "a limit of gates is out of range.",
            { Gates.MaxMemoryRatio: < 1 } => "maxMemoryRatio must be at least 1.",
            _ when record.Gates.Accepted?.Any(rule => rule is null || StatusRule.Parse($"{rule}") != rule) == true =>
                "an accepted status is malformed.",
            _ => Fault(record.Canary),
        };

    /// <summary>Checks the selection of a canary's clients.</summary>
    public static string? Fault(CanaryRule? rule) =>
        rule switch
        {
            null => null,
            { Percent: < 0 or > 100 } => "the canary percentage must be from 0 to 100.",
            { Addresses.Count: > MaximalAddresses } => $"a canary has at most {MaximalAddresses} addresses.",
            _ when rule.Addresses?.Where(address => !IsAddress(address) && !IsNetwork(address)).ToArray() is [var wrong, ..] =>
                $"'{wrong}' is neither an IPv4 address nor a network such as 10.1.0.0/16.",
            { HeaderName: { } name } when !IsToken(name) => $"'{name}' is not a valid header name.",
            { HeaderName: not null, HeaderValue: null or "" } => "the canary header needs a value.",
            { Cookie: { } name } when !IsToken(name) => $"'{name}' is not a valid cookie name.",
            _ => null,
        };

    private static bool IsAddress(string? text) =>
        IPAddress.TryParse(text, out IPAddress? address)
        && address.AddressFamily == AddressFamily.InterNetwork
        && address.ToString() == text;

    private static bool IsNetwork(string? text) =>
        IPNetwork.TryParse(text, out IPNetwork network)
        && network.BaseAddress.AddressFamily == AddressFamily.InterNetwork
        && network.ToString() == text;

    private static bool IsToken(string text) =>
        text.Length > 0 && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.');
}
