using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Hosts;

/// <summary>The packages in a release's own /usr, and those of the host that is to run it after an export.</summary>
public sealed record ReleasePackages(string[] OfRelease, string[] OfHost)
{
    public static readonly Rule HostLacksServerPackages = Rule.Refusal(
        "The host lacks packages of the server and its extensions.",
        "Upgrade the host to the release's distribution, and run: apt install {packages}"
    );
    public static readonly Rule HostLacksPackages = Rule.Warning(
        Harm.None,
        "The server loses packages that the host lacks.",
        "If it uses them, first run: apt install {packages}"
    );

    // New-AppRelease -Distribution writes it.
    private const string List = "usr.packages";

    public static ReleasePackages Observe(Hook hook)
    {
        string[] own = Lines(hook["VM_ROOT"] is null ? "" : HostFiles.ReadOrEmpty(Path.Join(hook.Require("VM_PATH"), List)));
        string? known = own is [] ? "" : Host.Command("dpkg-query", "-Wf", "${db:Status-Status} ${Package}\n").TryText();
        return new(own, [.. from line in Lines(known ?? "") where line.Split(' ') is ["installed", _] select line.Split(' ')[1]]);
    }

    public IEnumerable<Finding> Check()
    {
        // Only a copy needs mariadb-backup.
        ILookup<bool, string> missing = OfRelease
            .Except([.. OfHost, "mariadb-backup"])
            .ToLookup(name => name.Split('-') is ["postgresql" or "mariadb" or "redis" or "valkey", _, ..]);
        if (missing[true].Any())
            yield return HostLacksServerPackages.Of(string.Join(' ', missing[true]));
        if (missing[false].Any())
            yield return HostLacksPackages.Of(string.Join(' ', missing[false]));
    }

    private static string[] Lines(string text) =>
        text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
}
