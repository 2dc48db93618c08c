using System.CommandLine;
using System.CommandLine.Parsing;
using System.Net;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.GatewayService.Connections;
using VersionManager.GatewayService.Routes;
using VersionManager.GatewayService.Tls;

namespace VersionManager.GatewayService;

/// <summary>The command line of <c>vmgateway</c>.</summary>
internal static class CommandLine
{
    private const int MaximalHoldSeconds = 3600;

    private static readonly Option<string> Application = new("--application")
    {
        Description = "The application whose versions it serves.",
        Required = true,
    };
    private static readonly Option<string> ControlSocket = new("--control-socket")
    {
        Description = "The daemon's control socket.",
        DefaultValueFactory = _ => WellKnown.ControlSocket,
    };
    private static readonly Option<string> Listen = new("--listen")
    {
        Description = "The port for clients, as tcp/PORT.",
        Required = true,
    };
    private static readonly Option<string> Address = new("--address")
    {
        Description = "The node's address to listen on.",
        DefaultValueFactory = _ => "0.0.0.0",
    };
    private static readonly Option<string?> DataFolder = new("--state-folder")
    {
        Description = "The folder for the gateway's data.",
    };
    private static readonly Option<int> HoldSeconds = new("--hold-seconds")
    {
        Description = "How many seconds a request waits when no version runs, 0 to 3600.",
        DefaultValueFactory = _ => 30,
    };

    private static readonly Option<int> TakeOver = new("--take-over-seconds")
    {
        Description = "How many seconds to wait for the previous gateway to release the data folder.",
        DefaultValueFactory = _ => 0,
    };

    private static readonly Option<int> HttpsPort = new("--https-port")
    {
        Description = "The port that serves HTTPS if there is a certificate. It may be that of --listen.",
        DefaultValueFactory = _ => 443,
    };
    private static readonly Option<string?> Certificate = new("--certificate")
    {
        Description = "The PEM file with the certificate and its chain. It is reloaded when it changes.",
    };
    private static readonly Option<string?> Key = new("--key")
    {
        Description = "The PEM file with the private key, if that is not in the certificate's file.",
    };
    private static readonly Option<string[]> TrustedProxy = new("--trusted-proxy")
    {
        Description = "An address or network whose X-Forwarded-* and Forwarded headers are kept. May be repeated.",
    };

    static CommandLine()
    {
        HttpsPort.Validators.Add(RequireCertificate);
        HttpsPort.Validators.Add(result => Check(result, result.Tokens is [var port] ? ListenFault("tcp/" + port.Value) : null));
        Key.Validators.Add(RequireCertificate);
        TrustedProxy.Validators.Add(result =>
        {
            foreach (Token proxy in result.Tokens)
                Check(result, ProxyNetwork.Check(proxy.Value));
        });
        Application.Validators.Add(result => Check(result, ReleaseRules.Application(result.GetValueOrDefault<string>())));
        Listen.Validators.Add(result => Check(result, ListenFault(result.GetValueOrDefault<string>())));
        Address.Validators.Add(result =>
            Check(
                result,
                IPAddress.TryParse(result.GetValueOrDefault<string>(), out _)
                    ? null
                    : "--address takes an IP address, such as 0.0.0.0."
            )
        );
        TakeOver.Validators.Add(CheckSeconds);
        HoldSeconds.Validators.Add(CheckSeconds);
    }

    /// <summary>The command, which calls <paramref name="run"/> with its options.</summary>
    public static RootCommand Create(Func<GatewayOptions, CancellationToken, Task<int>> run)
    {
        var command = new RootCommand("Serves an application's clients from whichever versions run on this node.")
        {
            Application,
            ControlSocket,
            Listen,
            Address,
            DataFolder,
            HoldSeconds,
            TakeOver,
            HttpsPort,
            Certificate,
            Key,
            TrustedProxy,
        };
        command.SetAction(
            (parsed, cancellationToken) =>
            {
                string application = parsed.GetRequiredValue(Application);
                return run(
                    new GatewayOptions
                    {
                        Application = application,
                        ControlSocket = parsed.GetRequiredValue(ControlSocket),
                        Connections = new ConnectionOptions
                        {
                            Listen = new IPEndPoint(
                                IPAddress.Parse(parsed.GetRequiredValue(Address)),
                                ManagedPort.Parse(parsed.GetRequiredValue(Listen)).Port
                            ),
                            Sockets = InheritedSockets.Take(),
                            Tls = parsed.GetValue(Certificate) is { } path
                                ? new TlsOptions(parsed.GetValue(HttpsPort), path, parsed.GetValue(Key) ?? path)
                                : null,
                            TrustedProxies = [.. (parsed.GetValue(TrustedProxy) ?? []).Select(ProxyNetwork.Parse)],
                        },
                        DataFolder = parsed.GetValue(DataFolder) ?? Path.Combine(WellKnown.DataFolder, "gateway", application),
                        Hold = new HoldOptions { Longest = TimeSpan.FromSeconds(parsed.GetValue(HoldSeconds)) },
                        TakeOver = TimeSpan.FromSeconds(parsed.GetValue(TakeOver)),
                    },
                    cancellationToken
                );
            }
        );
        return command;
    }

    private static string? ListenFault(string? text) =>
        ReleaseRules.Port(text ?? "", out ManagedPort port)
        ?? (port.Protocol == TransportProtocol.Tcp ? null : $"{text} is not a TCP port. Write tcp/PORT.");

    private static void CheckSeconds(OptionResult result)
    {
        if (result.GetValueOrDefault<int>() is < 0 or > MaximalHoldSeconds)
            result.AddError($"{result.Option.Name} takes 0 to {MaximalHoldSeconds}.");
    }

    private static void RequireCertificate(OptionResult result)
    {
        if (!result.Implicit && result.GetResult(Certificate) is null)
            result.AddError($"{result.Option.Name} needs --certificate.");
    }

    private static void Check(OptionResult result, string? fault)
    {
        if (fault is not null)
            result.AddError(fault);
    }
}
