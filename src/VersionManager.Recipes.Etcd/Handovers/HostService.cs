using VersionManager.Contracts.Control;
using VersionManager.Recipes.Hosts;

namespace VersionManager.Recipes.Etcd.Handovers;

/// <summary>A member's unit and its type, or null on a host that starts the member with commands.</summary>
internal sealed record HostService(string? Unit, string? Type)
{
    // $1 is the client port.
    private const string Find = """pid=$(ss -Hltnp "sport = :$1" | sed -nE "s/.*\"etcd\",pid=([0-9]+).*/\1/p" | head -n 1)""";
    private const string Ready = Find + "; ls -l \"/proc/$pid/fd\" | grep -q \"\\.wal$\"";

    public static HostService Observe(string? unit) => new(unit, unit is null ? null : UnitProgram.ReadDirective(unit, "Type"));

    /// <summary>Starts etcd in a folder. The words are its variables, its program and its arguments.</summary>
    public static string[] StartCommand(Account account, string folder, string log, string[] words) =>
        account.Words(["sh", "-c", """cd "$1" || cd /; shift; exec setsid -f env -i "$@" >>"$0" 2>&1""", log, folder, .. words]);

    // A unit of type notify has started only when the member has rejoined. Nothing else can tell that while the ports are held.
    public HostPlan Plan(int clientPort, IReadOnlyList<string>? start) =>
        new(
            Unit,
            Stop: Unit is null ? Account.Current.Stopping(Find, clientPort) : null,
            Start: Unit is null ? start : null,
            Ready: Type is null or "" or "simple" or "exec" or "idle" ? ["sh", "-c", Ready, "ready", $"{clientPort}"] : null
        );
}
