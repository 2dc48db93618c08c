using System.Management.Automation;
using VersionManager.Contracts.Control;
using VersionManager.Fleet;
using VersionManager.Fleet.Deployments;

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
        if (Confirmed(node.Name, $"Change the gateway of {application}: {GatewaySection.Describe(request)}"))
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
        SetGatewayRequest request = RequestOf(name => MyInvocation.BoundParameters.GetValueOrDefault(name));
        string? fault =
            request != new SetGatewayRequest()
                ? TrustedProxy?.Select(ProxyNetwork.Check).FirstOrDefault(message => message is not null)
                : "There is nothing to change. Add -CertificatePath, -HttpsPort, -TrustedProxy, -Journal, "
                    + "-Voting or -DisableHttps.";
        if (fault is not null)
            RefuseArgument(fault, nameof(ProblemCode.InvalidRequest), ErrorCategory.InvalidArgument, Application);
        return request;
    }

    /// <summary>The request for bound parameters, or for a deployment file's section.</summary>
    internal static SetGatewayRequest RequestOf(Func<string, object?> argument)
    {
        return new(
            Get<string>(nameof(CertificatePath)),
            Get<string>(nameof(KeyPath)),
            Get<int?>(nameof(HttpsPort)),
            Get<string[]>(nameof(TrustedProxy)),
            Get<bool>(nameof(DisableHttps))
        )
        {
            Journal = Get<bool?>(nameof(Journal)),
            JournalBytes = Get<long?>(nameof(JournalSize)),
            Voting = Get<bool?>(nameof(Voting)),
            VotingIgnore = Get<string[]>(nameof(VotingIgnore)),
        };

        T? Get<T>(string name) => argument(name) is { } value ? LanguagePrimitives.ConvertTo<T>(value) : default;
    }
}
