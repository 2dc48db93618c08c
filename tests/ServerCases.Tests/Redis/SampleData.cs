namespace VersionManager.ServerCases.Redis;

/// <summary>The demo's data of every type, and its checksums.</summary>
public static class SampleData
{
    // Starting Python takes longer than most requests.
    private static readonly PythonClient Client = new("serve");

    /// <summary>Adds a megabyte of keys that start with <c>sample:</c>, a function and a user.</summary>
    public static Task AddSampleDataAsync(this Guest guest) => Client.SendAsync(guest, $"sample {UrlOf(guest)} 1");

    /// <summary>Checksums of the functions, the users, and the keys with a prefix.</summary>
    public static async Task<string[]> DigestAsync(this Guest guest, string prefix = "")
    {
        string[] lines = await Client.SendAsync<string[]>(guest, $"digest {UrlOf(guest)} {prefix}");
        Assert.Contains(lines, line => line.StartsWith("db", StringComparison.Ordinal));
        return lines;
    }

    private static string UrlOf(Guest guest) =>
        $"redis://:{Uri.EscapeDataString(RedisReleases.PasswordOf(guest.Release))}@127.0.0.1?socket_timeout=120";
}
