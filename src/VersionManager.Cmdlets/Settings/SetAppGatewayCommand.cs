using System.Management.Automation;
using VersionManager.Contracts.Control;
using VersionManager.Fleet;

namespace VersionManager.Cmdlets;

/// <summary>Sets up HTTPS, trusted proxies, voting and the write journal for an application's gateway on nodes.</summary>
/// <remarks>
/// Only the given settings change. They apply to all versions, and can be set before the first one is published. The certificate
/// and key are files on each node, which are reloaded whenever they change.
/// </remarks>
/// <example>
/// <code>Get-VmNode | Set-AppGateway shop -CertificatePath /etc/shop/fullchain.pem -KeyPath /etc/shop/privkey.pem</code>
/// <para>Serves HTTPS on port 443, in addition to HTTP on the release's port.</para>
/// </example>
/// <example>
/// <code>Get-VmNode | Set-AppGateway shop -TrustedProxy 10.0.0.5, 10.1.0.0/24</code>
/// <para>Keeps the X-Forwarded-* and Forwarded headers that these load balancers send.</para>
/// </example>
/// <example>
/// <code>Get-VmNode | Set-AppGateway shop -Journal -JournalSize 256MB</code>
/// <para>Records acknowledged writes for Get-AppWrite and Repair-AppWrite.</para>
/// </example>
[Cmdlet(VerbsCommon.Set, "AppGateway", SupportsShouldProcess = true, DefaultParameterSetName = Https)]
public sealed class SetAppGatewayCommand : ApplicationActionCmdlet
{
    private const string Https = nameof(Https);

    /// <summary>The absolute path, on the node, of the PEM file with the certificate and its chain.</summary>
    [Parameter(ParameterSetName = Https)]
    [ValidateNotNullOrEmpty]
    public string? CertificatePath { get; set; }

    /// <summary>The absolute path, on the node, of the PEM file with the key; by default the certificate's file.</summary>
    [Parameter(ParameterSetName = Https)]
    [ValidateNotNullOrEmpty]
    public string? KeyPath { get; set; }

    /// <summary>The HTTPS port, initially 443. If it is the release's own port, the gateway serves only HTTPS.</summary>
    [Parameter(ParameterSetName = Https)]
    [ValidateRange(1, 65535)]
    [NumberTransformation]
    public int? HttpsPort { get; set; }

    /// <summary>Turns HTTPS off and deletes the gateway's copy of the key.</summary>
    [Parameter(Mandatory = true, ParameterSetName = nameof(DisableHttps))]
    public SwitchParameter DisableHttps { get; set; }

    /// <summary>All addresses and CIDR networks whose forwarded headers are kept; @() for none.</summary>
    [Parameter]
    [ValidateNotNull]
    public string[]? TrustedProxy { get; set; }

    /// <summary>Records the writes that versions acknowledge; -Journal:$false stops that and keeps the records.</summary>
    [Parameter]
    public SwitchParameter Journal { get; set; }

    /// <summary>The journal's size limit on each node, from 1MB to 1GB; initially 64MB.</summary>
    [Parameter]
    [ValidateRange(SetGatewayRequest.MinJournalBytes, SetGatewayRequest.MaxJournalBytes)]
    [NumberTransformation]
    public long? JournalSize { get; set; }

    /// <summary>Serves reads by the majority of three or more versions; -Voting:$false stops that.</summary>
    [Parameter]
    public SwitchParameter Voting { get; set; }

    /// <summary>All ignore rules for fields that may differ in a vote; @() for none.</summary>
    [Parameter]
    [ValidateNotNull]
    [TextTransformation]
    public string[]? VotingIgnore { get; set; }

    private protected override string Activity => "Changing gateways";

    private protected override void ProcessNode(NodeReference node)
    {
        string application = Application;
        SetGatewayRequest request = ValidatedRequest();
        if (Confirmed(node.Name, $"Change the gateway of {application}: {string.Join("; ", Changes())}"))
            Enqueue(node, (target, output, cancellation) => SetAsync(target, application, request, output, cancellation));
    }

    private static async Task SetAsync(
        VmNode node,
        string application,
        SetGatewayRequest request,
        PipelineOutput output,
        CancellationToken cancellation
    )
    {
        IReadOnlyList<AppVersionInfo> known = await node.Client.GetVersionsAsync(cancellation).ConfigureAwait(false);
        await node.Client.SetGatewayAsync(application, request, cancellation).ConfigureAwait(false);
        // Settings may precede the first version, so only a name that resembles another one is suspect.
        if (UnknownVersionHint.Suggest(application, known) is { Length: > 0 } suggestion)
            output.WriteWarning($"{node.Name} has stored the settings, but does not know '{application}' yet.{suggestion}");
    }

    private SetGatewayRequest ValidatedRequest()
    {
        string? fault = Changes().Any()
            ? TrustedProxy?.Select(ProxyNetwork.Check).FirstOrDefault(message => message is not null)
            : "There is nothing to change. Add -CertificatePath, -HttpsPort, -TrustedProxy, -Journal, -Voting or -DisableHttps.";
        if (fault is not null)
            RefuseArgument(fault, nameof(ProblemCode.InvalidRequest), ErrorCategory.InvalidArgument, Application);
        return new SetGatewayRequest(CertificatePath, KeyPath, HttpsPort, TrustedProxy, DisableHttps)
        {
            Journal = Given(nameof(Journal), Journal),
            JournalBytes = JournalSize,
            Voting = Given(nameof(Voting), Voting),
            VotingIgnore = VotingIgnore,
        };
    }

    private IEnumerable<string> Changes()
    {
        if (CertificatePath is not null)
            yield return $"use the certificate {CertificatePath}";
        if (KeyPath is not null)
            yield return $"use the key {KeyPath}";
        if (HttpsPort is not null)
            yield return $"serve HTTPS on port {HttpsPort}";
        if (DisableHttps)
            yield return "disable HTTPS";
        if (TrustedProxy is not null)
            yield return $"trust {string.Join(", ", TrustedProxy.DefaultIfEmpty("no proxy"))}";
        if (Given(nameof(Journal), Journal) is { } journal)
            yield return journal ? "journal writes" : "stop journalling writes";
        if (Given(nameof(Voting), Voting) is { } voting)
            yield return voting ? "serve reads by majority" : "stop voting";
        if (VotingIgnore is not null)
            yield return $"ignore {string.Join(", ", VotingIgnore.DefaultIfEmpty("nothing"))} in votes";
        if (JournalSize is not null)
            yield return $"limit the journal to {JournalSize >> 20} MB";
    }
}
