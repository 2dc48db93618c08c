using System.Text.Json;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Control;

/// <summary>The answer to a command in a guest: a JSON object in each line, written while the command runs.</summary>
internal sealed class GuestCommandAnswer(HttpContext http) : IDisposable
{
    private readonly SemaphoreSlim _turn = new(1);
    private bool _ended;

    /// <summary>Writes a part, and returns when the client has room for more.</summary>
    /// <exception cref="OperationCanceledException">The client has left, or the answer has ended.</exception>
    public async Task WriteAsync(GuestCommandOutput part)
    {
        using SemaphoreHold held = await SemaphoreHold.EnterAsync(_turn, http.RequestAborted);
        if (_ended)
            throw new OperationCanceledException("The response is complete.");
        _ended = part.ExitStatus is not null;
        if (!http.Response.HasStarted)
            http.Response.ContentType = "application/x-ndjson";
        byte[] line = [.. JsonSerializer.SerializeToUtf8Bytes(part, ContractsJson.Default.GuestCommandOutput), (byte)'\n'];
        await http.Response.Body.WriteAsync(line, http.RequestAborted);
        await http.Response.Body.FlushAsync(http.RequestAborted);
    }

    /// <summary>Ends the answer: the guest's agent may still bring output when nobody waits for it.</summary>
    public void Dispose()
    {
        // Not disposed of: a part that arrives late still waits for its turn, and the semaphore holds no handle.
        _turn.Wait();
        _ended = true;
        _turn.Release();
    }
}
