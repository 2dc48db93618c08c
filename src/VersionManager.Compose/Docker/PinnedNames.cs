using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Os;

namespace VersionManager.Compose.Docker;

/// <summary>Keeps the server's names in its clients' /etc/hosts, because Docker's DNS forgets a stopped container.</summary>
/// <param name="engine">The engine.</param>
/// <param name="tag">Marks the lines, so that another process can remove them.</param>
internal sealed class PinnedNames(Engine engine, string tag)
{
    private const int LargestHostsFile = 1 << 20;

    // Go reads /etc/hosts again only after this time.
    private static readonly TimeSpan HostsCache = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private int _generation;

    /// <summary>Returns a task that completes when every client has read the names.</summary>
    public Task Add(Container server)
    {
        lock (_gate)
        {
            _generation++;
            Task cached = Task.CompletedTask;
            Container[] others = [.. engine.FindAll("status=running").Where(each => each.Id != server.Id)];
            foreach (Container client in others)
            {
                IEnumerable<string> taken = others
                    .SelectMany(each => each.Endpoints)
                    .Where(each => client.IsIn(each.Network))
                    .SelectMany(each => each.Names);
                string pins = string.Concat(
                    server.Endpoints.Where(each => client.IsIn(each.Network)).Select(each => HoldPlan.Pins(each, tag, taken))
                );
                if (pins != "" && EditHosts(client, text => $"{HoldPlan.WithoutPins(text, tag).TrimEnd('\n')}\n{pins}"))
                    cached = Task.Delay(HostsCache);
            }
            return cached;
        }
    }

    /// <summary>Also removes the names that an earlier process has pinned.</summary>
    public void Remove()
    {
        lock (_gate)
        {
            _generation++;
            foreach (Container container in engine.FindAll())
                EditHosts(container, text => HoldPlan.WithoutPins(text, tag));
        }
    }

    /// <summary>Removes the names after a delay, unless they are added again by then.</summary>
    public async Task RemoveLaterAsync(TimeSpan delay)
    {
        int generation = _generation;
        await Task.Delay(delay);
        lock (_gate)
        {
            if (generation == _generation)
                Remove();
        }
    }

    // The container has this file mounted, so it must keep its inode. A file from outside Docker's folder is the operator's own.
    private bool EditHosts(Container container, Func<string, string> edit)
    {
        string path = container.HostsFile;
        if (!path.IsBelow(engine.Root) || Path.GetFileName(Path.GetDirectoryName(path)) != container.Id)
            return false;
        try
        {
            using var file = new FileStream(path, FileMode.Open, FileAccess.ReadWrite);
            byte[] bytes = new byte[LargestHostsFile];
            int length = file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
            string text = RawText.Encoding.GetString(bytes, 0, length);
            string edited = edit(text);
            if (length == LargestHostsFile || edited == text)
                return false;
            file.Position = 0;
            file.Write(RawText.Encoding.GetBytes(edited));
            file.SetLength(edited.Length);
            return true;
        }
        catch (Exception error) when (error is FileNotFoundException or DirectoryNotFoundException)
        {
            // The container has been removed.
            return false;
        }
    }
}
