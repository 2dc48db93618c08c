using System.Collections.Concurrent;
using System.Net;
using System.Text;
using VersionManager.Contracts.Control;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.ShadowRecords;
using VersionManager.ProxyService.Tests.Cutovers;
using VersionManager.ProxyService.Tests.Fakes;

namespace VersionManager.ProxyService.Tests.Shadows;

/// <summary>Drives shadows of the cutover application "db" on a harness.</summary>
internal static class ShadowNode
{
    public const string Id = "0123456789abcdef";
    public const string Commit = "/v1/releases/db/2.0/commit";

    public static async Task<NodeHarness> StartAsync()
    {
        NodeHarness node = await NodeHarness.StartAsync();
        await node.RunAsync(CutoverNode.Release(CutoverNode.One));
        await node.UntilOpenAsync(CutoverNode.One);
        return node;
    }

    public static string Request(string more = "", string id = Id) =>
        $$$"""{"start":false,"shadow":{"id":"{{{id}}}"{{{(more == "" ? "" : "," + more)}}}}}""";

    public static async Task UploadAsync(this NodeHarness node, TestRelease release)
    {
        if (release.Upload(await node.MissingAsync(release)) is { Length: > 0 } files)
            await node.SendAsync("POST", $"/v1/releases/db/{release.Key.Version}/files", files);
    }

    public static async Task ShadowAsync(this NodeHarness node, string more = "", string id = Id, TestRelease? release = null)
    {
        await node.UploadAsync(release ?? CutoverNode.Release(CutoverNode.Two));
        (HttpStatusCode status, byte[] body) = await node.SendAsync("POST", Commit, Request(more, id));
        Assert.True(status == HttpStatusCode.Accepted, Encoding.UTF8.GetString(body));
    }

    public static ShadowInfo? Shadow(this NodeHarness node) => node.Get<ShadowTable>().Find("db")?.Info;

    public static async Task<ShadowInfo> UntilShadowAsync(this NodeHarness node, ShadowState state)
    {
        await node.UntilAsync(() => node.Shadow()?.State == state);
        return node.Shadow()!;
    }

    /// <summary>Records the hooks of shadows as "guest's application, phase".</summary>
    public static ConcurrentQueue<string> RecordShadowHooks(this NodeHarness node, params string[] failing)
    {
        ConcurrentQueue<string> hooks = new();
        node.Guests.Hook = (key, command) =>
        {
            string hook = $"{key.Application} {command.Environment.GetValueOrDefault("VM_PHASE") ?? command.Arguments[0]}";
            if (command.Environment.ContainsKey("VM_SHADOW"))
                hooks.Enqueue(hook);
            return failing.Contains(hook) ? new CommandResult(1, "3 rows are missing") : new CommandResult(0, "");
        };
        return hooks;
    }

    /// <summary>Makes the shadow's pre-copy run until it is killed, and completes when it has begun.</summary>
    public static Task HoldPreCopy(this NodeHarness node)
    {
        var reached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        node.Guests.During = async (command, ended) =>
        {
            if (
                command.Environment.ContainsKey("VM_SHADOW")
                && command.Environment["VM_PHASE"] == "precopy"
                && reached.TrySetResult()
            )
                await Task.Delay(Timeout.Infinite, ended);
        };
        return reached.Task.WaitAsync(NodeHarness.Patience, NodeHarness.Cancellation);
    }
}
