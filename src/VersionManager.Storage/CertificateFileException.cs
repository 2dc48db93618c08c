namespace VersionManager.Storage;

/// <summary>A certificate or key file is unusable. The message names the file and never quotes it.</summary>
public sealed class CertificateFileException(string message) : IOException(message);
