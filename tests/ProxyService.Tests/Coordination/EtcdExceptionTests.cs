using System.Net.Sockets;
using Grpc.Core;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Coordination;

namespace VersionManager.ProxyService.Tests.Coordination;

public sealed class EtcdExceptionTests
{
    [Fact]
    public void Of_OpenSslErrorWithoutReason_AsksForTheAlert()
    {
        var openSsl = new InvalidOperationException("Operation failed with error - 5.");

        EtcdException error = Translate(new IOException("The encryption operation failed, see inner exception.", openSsl));

        Assert.True(error.MayHideAlert);
        Assert.Contains("No client certificate is configured.", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Of_TimeoutInsideIOException_KeepsItsMessage()
    {
        var timeout = new SocketException((int)SocketError.TimedOut);

        EtcdException error = Translate(new IOException("Unable to read data from the transport connection.", timeout));

        Assert.Equal((false, $"{timeout.Message}."), (error.MayHideAlert, error.Message));
    }

    private static EtcdException Translate(IOException transport) =>
        EtcdException.Of(
            new RpcException(new Status(StatusCode.Unavailable, "", new HttpRequestException("It failed.", transport))),
            new CoordinatorSettings(["https://127.0.0.1:2379"])
        );
}
