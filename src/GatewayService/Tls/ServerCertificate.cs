using System.Net.Security;
using VersionManager.Hosting;
using VersionManager.Storage;

namespace VersionManager.GatewayService.Tls;

/// <summary>The certificate for new connections. It follows its files, and stays as it is while they are unusable.</summary>
internal sealed partial class ServerCertificate : SupervisedLoop
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private readonly CertificateFiles _files;
    private readonly ILogger _logger;
    private volatile SslStreamCertificateContext _context;
    private CertificatePair _pair;

    /// <exception cref="CertificateFileException">The files are unusable.</exception>
    public ServerCertificate(TlsOptions options, TimeProvider time, ILogger<ServerCertificate> logger)
        : base(time)
    {
        (_files, _logger) = (new CertificateFiles(options.CertificatePath, options.KeyPath), logger);
        _pair = _files.Read();
        _context = _pair.CreateContext();
    }

    protected override TimeSpan LongestPause => Interval;

    /// <summary>The options of one handshake. Kestrel adds the ALPN protocols.</summary>
    public SslServerAuthenticationOptions CreateOptions() => new() { ServerCertificateContext = _context };

    protected override async Task TurnAsync(CancellationToken stoppingToken)
    {
        await Task.Delay(Interval, Clock, stoppingToken);
        if (_files.ReadIfSettled() is not { } pair || pair == _pair)
            return;
        // Handshakes may still use the previous context, so it is left to the garbage collector.
        (_context, _pair) = (pair.CreateContext(), pair);
        Reloaded(_logger, pair.Thumbprint, pair.NotAfter);
    }

    protected override void ReportFailure(Exception exception, int inARow)
    {
        if (inARow == 1)
            Kept(_logger, exception.Message);
    }

    [LoggerMessage(5060, LogLevel.Information, "New connections get the certificate {Thumbprint}, which expires at {Expires}")]
    private static partial void Reloaded(ILogger logger, string thumbprint, DateTimeOffset expires);

    [LoggerMessage(5061, LogLevel.Warning, "The previous certificate stays in use: {Reason}")]
    private static partial void Kept(ILogger logger, string reason);
}
