using System.Collections.Immutable;
using VersionManager.Contracts.Control;
using VersionManager.Hosting;
using VersionManager.ProxyService.Settings;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Gateways;

/// <summary>Keeps every gateway's <see cref="CertificateCopy"/> up to date.</summary>
internal sealed class GatewayCertificates(
    SettingStore settings,
    GatewayFolders folders,
    string user,
    TimeProvider clock,
    ILogger<GatewayCertificates> log
) : SupervisedLoop(clock)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly ChangeFeed<ImmutableDictionary<string, CertificateCopy>> _copies = new(
        settings
            .Gateways.Where(gateway => gateway.Https is not null)
            .ToImmutableDictionary(gateway => gateway.Application, gateway => NewCopy(gateway, folders, user, clock)),
        clock
    );
    private readonly Lock _lock = new();

    /// <summary>An application's certificate; null if it has no HTTPS port.</summary>
    public CertificateCopy? Find(string application) => _copies.Value.GetValueOrDefault(application);

    /// <summary>Installs or deletes the certificate of <paramref name="gateway"/>, and saves its settings.</summary>
    /// <exception cref="IOException">The files are unusable or the disk is full; the settings are unchanged.</exception>
    public void Save(GatewaySettings gateway)
    {
        lock (_lock)
        {
            folders.CreateRoot();
            CertificateCopy? copy = gateway.Https is null ? null : NewCopy(gateway, folders, user, Clock);
            copy?.Install();
            settings.SetGateway(gateway);
            string application = gateway.Application;
            _copies.Publish(copy is null ? _copies.Value.Remove(application) : _copies.Value.SetItem(application, copy));
            if (copy is null)
                File.Delete(folders.CertificateOf(application));
        }
    }

    /// <summary>Guards the start of an HTTP gateway, which must never serve plain text in place of HTTPS.</summary>
    /// <exception cref="RefusalException">The node's settings were lost, or there is no usable certificate.</exception>
    public void RequireReady(string application)
    {
        settings.RequireIntact();
        Update(application);
        if (Find(application) is { Current: null } copy)
            throw new RefusalException(
                ProblemCode.InternalError,
                $"The gateway of '{application}' has no certificate: {copy.Problem}",
                "Fix the files, or name others with Set-AppGateway."
            );
    }

    protected override async Task TurnAsync(CancellationToken stoppingToken)
    {
        await _copies.WaitAsync(copies => !copies.IsEmpty, stoppingToken);
        foreach (string application in _copies.Value.Keys)
            Update(application);
        await Task.Delay(Interval, Clock, stoppingToken);
    }

    protected override void ReportFailure(Exception exception, int inARow) => GatewayLog.CertificatesNotChecked(log, exception);

    private void Update(string application)
    {
        lock (_lock)
        {
            if (Find(application) is not { } copy)
                return;
            (CertificatePair? before, string? reported) = (copy.Current, copy.Problem);
            folders.CreateRoot();
            copy.Update();
            if (copy.Current is { } current && current != before)
                GatewayLog.CertificateLoaded(log, application, current.Thumbprint, current.NotAfter);
            if (copy.Problem is { } problem && problem != reported)
                GatewayLog.CertificateRejected(log, application, problem);
        }
    }

    private static CertificateCopy NewCopy(GatewaySettings gateway, GatewayFolders folders, string user, TimeProvider clock) =>
        new(gateway.Https!, folders.CertificateOf(gateway.Application), user, clock);
}
