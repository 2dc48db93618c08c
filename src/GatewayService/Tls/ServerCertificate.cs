using System.Net.Security;
using VersionManager.Storage;

namespace VersionManager.GatewayService.Tls;

/// <summary>The certificate for new connections. It follows its files, and stays as it is while they are unusable.</summary>
internal sealed partial class ServerCertificate : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private readonly CertificateFiles _files;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private volatile SslStreamCertificateContext _context;
    private CertificatePair _pair;
    private string? _problem;

    /// <exception cref="CertificateFileException">The files are unusable.</exception>
    public ServerCertificate(TlsOptions options, TimeProvider time, ILogger<ServerCertificate> logger)
    {
        (_files, _time, _logger) = (new CertificateFiles(options.CertificatePath, options.KeyPath), time, logger);
        _pair = _files.Read();
        _context = _pair.CreateContext();
    }

    /// <summary>The options of one handshake. Kestrel adds the ALPN protocols.</summary>
    public SslServerAuthenticationOptions CreateOptions() => new() { ServerCertificateContext = _context };

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, _time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
            Reload();
    }

    private void Reload()
    {
        try
        {
            if (_files.ReadIfSettled() is not { } pair)
                return;
            _problem = null;
            if (pair == _pair)
                return;
            // Handshakes may still use the previous context, so it is left to the garbage collector.
            (_context, _pair) = (pair.CreateContext(), pair);
            Reloaded(_logger, pair.Thumbprint, pair.NotAfter);
        }
        catch (CertificateFileException e)
        {
            if (_problem != e.Message)
                Kept(_logger, e.Message);
            _problem = e.Message;
        }
    }

    [LoggerMessage(5060, LogLevel.Information, "New connections get the certificate {Thumbprint}, which expires at {Expires}")]
    private static partial void Reloaded(ILogger logger, string thumbprint, DateTimeOffset expires);

    [LoggerMessage(5061, LogLevel.Warning, "The previous certificate stays in use: {Reason}")]
    private static partial void Kept(ILogger logger, string reason);
}
