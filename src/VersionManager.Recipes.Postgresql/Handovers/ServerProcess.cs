using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;

namespace VersionManager.Recipes.Postgresql.Handovers;

/// <summary>The postmaster to import. Its unit is the one whose main process is the postmaster or its Patroni.</summary>
internal sealed record ServerProcess(
    int Id,
    string Program,
    string Data,
    Account Account,
    string[] Environment,
    string Port,
    string Socket,
    bool HasSystemd,
    string? Unit,
    bool HasPatroniFile,
    PatroniProcess? Patroni
)
{
    public static readonly Rule UnitNotRunning = Rule.Refusal(
        "{unit} has no running server.",
        "Name the unit of one server, such as postgresql@15-main.service."
    );
    public static readonly Rule NoServerInPatroni = Rule.Refusal("The Patroni of {unit} runs no server.");
    public static readonly Rule NoServerAtPort = Rule.Refusal("No server listens on port {port}.");
    public static readonly Rule OtherProgram = Rule.Refusal("Process {id} is {program}, not a PostgreSQL server.");
    public static readonly Rule DataContainsHome = Rule.Refusal(
        $"The data directory is {{data}}. Only one below or beside {HostPaths.Home} is supported."
    );
    public static readonly Rule NoUnixSocket = Rule.Refusal(
        "The server needs a Unix socket in a folder.",
        "Set unix_socket_directories."
    );
    public static readonly Rule NoOwnUnit = Rule.Refusal(
        "The server was not started by a systemd unit of its own.",
        "Stop it, and start it through a unit that runs only this server."
    );
    public static readonly Rule PatroniOutsideUnit = Rule.Refusal(
        "Patroni manages this server, but is not its unit's main process.",
        "If Patroni is gone, delete patroni.dynamic.json."
    );

    public string Bin => HostPaths.Parent(Program);

    public static ServerProcess Observe(ServerSearch search)
    {
        PatroniProcess? patroni = search.Unit is null ? null : PatroniProcess.Observe(search.Process);
        // The account writes postmaster.pid, and could name another user's process there.
        HostProcess? process = patroni is null ? search.Process : HostProcess.Find(patroni.Postmaster);
        CheckSearch(search.Unit, search.Port, patroni is not null, process?.Account.User == Account.Current.User).Require();
        string? unit = Systemd.UnitOf(process!.Id);
        if (unit is not null && process.Unit is null)
            patroni ??= PatroniProcess.Observe(HostProcess.Find(Systemd.MainProcess(unit)));
        string[] lockFile = HostPaths.Head($"{process.Folder}/postmaster.pid");
        return new(
            process.Id,
            process.Program,
            process.Folder,
            Account.Find(process.Account.User),
            process.Environment,
            lockFile.ElementAtOrDefault(3) ?? "",
            lockFile.ElementAtOrDefault(4) ?? "",
            Systemd.IsRunning,
            unit is not null && Systemd.MainProcess(unit) == (patroni?.Id ?? process.Id) ? unit : null,
            HostFiles.Exists($"{process.Folder}/{Instance.Patroni.DynamicFile}"),
            patroni
        );
    }

    public static IEnumerable<Finding> CheckSearch(string? unit, string? port, bool hasPatroni, bool isFound) =>
        isFound ? []
        : unit is null ? [NoServerAtPort.Of(port)]
        : [(hasPatroni ? NoServerInPatroni : UnitNotRunning).Of(unit)];

    public IEnumerable<Finding> Check() =>
        Path.GetFileName(Program) != "postgres" ? [OtherProgram.Of(Id, Program)]
        : HostPaths.Home.IsAtOrBelow(Data) ? [DataContainsHome.Of(Data)]
        : Socket is not ['/', ..] ? [NoUnixSocket.Of()]
        : HasSystemd && Unit is null ? [NoOwnUnit.Of()]
        : HasPatroniFile && Patroni is null ? [PatroniOutsideUnit.Of()]
        : HostRules.Plain(Data);
}
