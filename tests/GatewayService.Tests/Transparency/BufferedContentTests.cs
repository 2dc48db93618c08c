using System.IO.Pipelines;
using VersionManager.GatewayService.Messages;

namespace VersionManager.GatewayService.Tests.Transparency;

public sealed class BufferedContentTests
{
    [Fact]
    public async Task WaitForUpload_TimeoutHasEndedTheUpload_Throws()
    {
        byte[] bytes = new byte[1 << 20];
        using var body = new BufferedBody(bytes, null, bytes.Length, null);
        using var content = new BufferedContent(body, () => { });
        using var timeout = new CancellationTokenSource();
        Task upload = content.CopyToAsync(new Pipe().Writer.AsStream(), timeout.Token);
        await timeout.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => upload);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => content.WaitForUploadAsync(timeout.Token));
    }
}
