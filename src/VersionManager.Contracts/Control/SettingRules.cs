using System.Security.Cryptography;
using System.Text;
using VersionManager.Contracts.Releases;

namespace VersionManager.Contracts.Control;

/// <summary>Validates settings. Messages never quote the input, because a malformed name may contain a secret too.</summary>
public static class SettingRules
{
    /// <summary>The size limit of one value, in bytes of UTF-8.</summary>
    public const int MaxValueBytes = 32 << 10;

    private const int MaxNameLength = 128;

    /// <summary>Lets two sides compare a secret without sending it.</summary>
    public static string Digest(string salt, string value) =>
        Convert.ToHexString(HMACSHA256.HashData(Encoding.UTF8.GetBytes(salt), Encoding.UTF8.GetBytes(value)));

    /// <summary>What is wrong with a name; null if it is valid.</summary>
    public static string? CheckName(string name) =>
        name.StartsWith("VM_", StringComparison.Ordinal) ? "Setting names that start with VM_ are reserved. Choose another name."
        : name.Length > MaxNameLength || !ReleaseRules.IsShellName(name)
            ? $"A setting's name must be 1 to {MaxNameLength} letters, digits and underscores, and must not start with a digit."
        : null;

    /// <summary>What is wrong with a value; null if it is valid.</summary>
    public static string? CheckValue(SetSettingRequest request) =>
        request.Value is null ? "The setting has no value."
        : request.IsSecret && string.IsNullOrWhiteSpace(request.Value)
            ? "The secret is empty. Use a plain setting for an empty value."
        : Encoding.UTF8.GetByteCount(request.Value) > MaxValueBytes ? $"The value is larger than {MaxValueBytes >> 10} KB."
        : ReleaseRules.EnvironmentValue(request.Value) is { } fault ? "The value " + fault
        : null;
}
