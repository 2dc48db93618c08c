using System.Security.Cryptography;
using System.Text;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Signing;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Signing;

/// <summary>Something that needs an operator's signature.</summary>
/// <param name="Application">The application that the key must be allowed for.</param>
/// <param name="Subject">Its name in messages, such as "the withdrawal of shop 2.0".</param>
/// <param name="Text">The signed text.</param>
/// <param name="Signature">The signature; null for none.</param>
internal sealed record SignedStatement(string Application, string Subject, string Text, string? Signature);

/// <summary>The operators whose records the node obeys.</summary>
/// <param name="file">Their keys, as allowed signers; null if the node does not require signed records. The file may change
/// while the daemon runs. While it is missing, nobody is trusted.</param>
/// <param name="verifier">Verifies signatures.</param>
/// <param name="clock">Expires cached verdicts, since keys can expire.</param>
internal sealed class TrustedOperators(string? file, SignatureVerifier verifier, TimeProvider clock) : IDisposable
{
    private const int MaximalVerdicts = 4096;
    private static readonly TimeSpan VerdictLifetime = TimeSpan.FromMinutes(1);

    // Peers repeat their records. They must not cause a process each time, nor many at once.
    private readonly Dictionary<string, (SignatureVerdict Verdict, string Key)> _verdicts = [];
    private readonly SemaphoreSlim _lock = new(1);
    private long _cleared = clock.GetTimestamp();

    /// <summary>Whether records need a signature.</summary>
    public bool AreRequired => file is not null;

    /// <summary>The warning of a node that can accept no record at all.</summary>
    public IEnumerable<string> Warnings =>
        AreRequired && !File.Exists(file)
            ? [$"Signed records are required, but {file} is missing. Add keys with Install-VmNode -AllowedOperator."]
            : [];

    /// <exception cref="RefusalException">The node does not accept the statement.</exception>
    public async Task RequireAsync(SignedStatement statement, CancellationToken cancellation)
    {
        if (await FindFaultAsync(statement, cancellation) is { } fault)
            throw fault;
    }

    /// <summary>Why the node does not accept a statement; null if it does.</summary>
    public async Task<RefusalException?> FindFaultAsync(SignedStatement statement, CancellationToken cancellation)
    {
        string subject = statement.Subject;
        if (statement.Signature is not null && !RecordSignature.IsWellFormed(statement.Signature))
            return new(ProblemCode.InvalidRequest, $"The signature of {subject} is malformed.");
        if (!AreRequired)
            return null;
        if (statement.Signature is null)
            return new(
                ProblemCode.RecordUnsigned,
                $"This node requires signed records, and {subject} has no signature.",
                "Give an operator's key with -SigningKey."
            );
        (SignatureVerdict verdict, string key) = await VerifyAsync(statement, cancellation);
        string advice = $"Use a key that {file} allows, or add this one with Install-VmNode -AllowedOperator.";
        return verdict switch
        {
            SignatureVerdict.Trusted => null,
            SignatureVerdict.Mismatch => Mismatch(subject),
            SignatureVerdict.KeyOutOfTime => new(
                ProblemCode.RecordUntrusted,
                $"The key that signed {subject} is not valid at this time: {key}.",
                advice
            ),
            _ => new(ProblemCode.RecordUntrusted, $"This node does not trust the key that signed {subject}: {key}.", advice),
        };
    }

    /// <summary>The error for a signature of something else.</summary>
    public static RefusalException Mismatch(string subject) =>
        new(
            ProblemCode.RecordUntrusted,
            $"The signature does not match {subject}.",
            "It was made for something else, or the fleet has changed since. Run the command again."
        );

    /// <inheritdoc/>
    public void Dispose() => _lock.Dispose();

    private async Task<(SignatureVerdict, string)> VerifyAsync(SignedStatement statement, CancellationToken cancellation)
    {
        byte[] keys = File.Exists(file) ? InputFile.Read(file, InputFile.ListLimit) : [];
        byte[] text = Encoding.UTF8.GetBytes(statement.Text);
        string signature = statement.Signature!.ReplaceLineEndings("\n");
        string id = $"{statement.Application} {Hash(keys)} {Hash(text)} {Hash(Encoding.ASCII.GetBytes(signature))}";
        using SemaphoreHold held = await SemaphoreHold.EnterAsync(_lock, cancellation);
        if (_verdicts.Count >= MaximalVerdicts || clock.GetElapsedTime(_cleared) >= VerdictLifetime)
        {
            _verdicts.Clear();
            _cleared = clock.GetTimestamp();
        }
        if (!_verdicts.TryGetValue(id, out (SignatureVerdict, string) verdict))
            _verdicts[id] = verdict = await verifier.VerifyAsync(statement.Application, text, signature, keys, cancellation);
        return verdict;
    }

    private static string Hash(byte[] bytes) => Convert.ToBase64String(SHA256.HashData(bytes));
}
