using VersionManager.Contracts.Findings;

namespace VersionManager.Recipes.Etcd.Checks;

internal sealed record Certificate(string File, DateTime Start, DateTime End);

/// <summary>TLS on the "client" or "peer" port. Null stands for what the hook cannot see.</summary>
internal sealed record TlsFacts(string Purpose, bool NewerHasTls, bool? OlderHasTls, Certificate? Target = null)
{
    public static readonly Rule TlsInOneVersion = Rule.Refusal(
        "Versions {source} and {target} must both use TLS for {connections}, or neither."
    );
    public static readonly Rule CertificateOutOfDate = Rule.Refusal(
        "The certificate {file} of version {target} is valid only from {start} to {end}."
    );

    public IEnumerable<Finding> Decide(ReleaseFacts releases, DateTime now)
    {
        // A target that records no settings has a recipe without TLS.
        if (NewerHasTls != (OlderHasTls ?? (NewerHasTls && releases.IsForward)))
            yield return TlsInOneVersion.Of(releases.Source.Version, releases.Target.Version, $"{Purpose}s");
        if (Target is not null && (now < Target.Start || now > Target.End))
            yield return CertificateOutOfDate.Of(Target.File, releases.Target.Version, $"{Target.Start:u}", $"{Target.End:u}");
    }
}
