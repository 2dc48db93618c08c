namespace VersionManager.Cmdlets;

/// <summary>Marks a parameter that names the operator's own files. In a deployment file, they are relative to that file, and are
/// left out of the release.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class LocalPathAttribute : Attribute
{
    /// <summary>Whether a value that names no file has another meaning, such as an image in a registry.</summary>
    public bool OrName { get; set; }
}
