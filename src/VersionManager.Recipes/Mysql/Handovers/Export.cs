using VersionManager.Contracts.Control;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Rules;

namespace VersionManager.Recipes.Mysql.Handovers;

/// <summary>Hands a version to the imported server, or to a new one on the host.</summary>
internal sealed class Export : IExport
{
    private readonly Hook _hook;
    private readonly HostServer _server;

    // Null if the version returns to the unit from which it was imported.
    private readonly NewService? _new;

    public Export(Hook hook)
    {
        _hook = hook;
        _new = hook["ORIGIN_DATA"] is not null && hook.Require("VM_VERSION") == hook["VM_ORIGIN_VERSION"] ? null : Describe(hook);
        _server = _new?.Server ?? HostServer.Origin(hook);
    }

    public HostPlan Plan()
    {
        var client = HostClient.OfRecipe(_server);
        RestartFacts restart = ObserveRestart(client);
        ExportFacts? facts = _new is null ? null : Observe(_new, client);
        string unit = _new?.Unit ?? _hook.Require("VM_ORIGIN_UNIT");
        var plan = new HostPlan(
            Unit: unit,
            Ready: _server.Ping(),
            State: facts is null ? null : [facts.Folder.Target],
            Variables: new Dictionary<string, string> { ["EXPORT_ROLE"] = restart.Role }
        );
        return plan.With([
            .. restart.Check(),
            .. _new?.Check(facts!)
                ?? [Finding.Note($"{unit} starts again with its own option files, and without MYSQL_NODE_CONFIG.")],
            Finding.Note("The account vmproxy and the recipe's files are removed."),
        ]);
    }

    public void Prepare()
    {
        var client = HostClient.OfRecipe(_server);
        ObserveRestart(client).Persist(client);
        if (_new is null)
            return;
        string release = Path.Join(_hook.Require("VM_PATH"), "my.cnf");
        string options = _new.DescribeOptions(
            File.Exists(release) ? RawText.ReadFile(release) : "",
            Options.NodeConfig.Text(_hook)
        );
        Host.Run("install", "-d", "-g", _server.Account.Group, "-m", "750", _new.Folder);
        File.WriteAllText(_new.Marker, "");
        Host.Install(_new.OptionFile, options, "640", group: _server.Account.Group);
        Systemd.Install(_new.Unit, _new.DescribeUnit(_hook.Require("VM_APPLICATION")));
    }

    public void Revert()
    {
        if (_new is null || !File.Exists(_new.Marker))
            return;
        Files.Delete(Systemd.FileOf(_new.Unit));
        Files.DeleteFolder(_new.Folder);
        Systemd.Reload();
    }

    public void Finish()
    {
        if (_new is not null)
        {
            Files.Delete(_new.Marker);
            Systemd.Enable(_new.Unit, _hook["VM_ORIGIN_UNIT"]);
        }
        if (File.Exists(new StateFolder(_server.Data).Login))
            DropAccount(HostClient.OfRecipe(_server, usesSocket: true));
        _server.RemoveRecipeFiles();
    }

    // After the plan, VM_HOST_STATE is where the daemon has moved the folder.
    private static NewService Describe(Hook hook)
    {
        string name = $"{hook.Require("VM_APPLICATION")}-{hook.Require("VM_VERSION")}";
        string? bin = Options.Bin.Text(hook);
        string? prefix = Path.GetFileName(bin) == "bin" ? Path.GetDirectoryName(bin) : bin;
        string? program = Host.Locate("mysqld", bin is null ? null : $"{bin}:{Path.Join(prefix, "sbin")}");
        string socket = hook["ORIGIN_SOCKET"] ?? Options.SocketPath.Text(hook) ?? $"/run/mysql-{name}/mysqld.sock";
        NewService.CheckHost(Systemd.IsRunning, bin, program, socket).Require();
        var account = Account.Find(hook["VM_USER"] ?? "root");
        string data = hook.Require("VM_HOST_STATE").Split(':')[0];
        string port = hook.Require("VM_PORTS").Split(' ')[0].Replace("tcp/", "");
        return new(name, program!, new(account, HostServer.ProgramsOf(program!), data, port, socket));
    }

    private static void DropAccount(HostClient client)
    {
        try
        {
            client.Execute(
                $"""
                SET sql_log_bin = 0, @was = @@super_read_only, GLOBAL super_read_only = OFF;
                DROP USER IF EXISTS {string.Join(", ", Server.Accounts)};
                SET GLOBAL super_read_only = @was
                """
            );
        }
        catch (HookException error) when (error.Message.Contains("ERROR 1045 ", StringComparison.Ordinal))
        {
            // The login is denied, so an earlier attempt has dropped the account.
        }
    }

    private RestartFacts ObserveRestart(HostClient client) =>
        RestartFacts.Observe(client, GuestFiles.ReadConfigured(new(_server.Data)));

    private ExportFacts Observe(NewService service, HostClient client)
    {
        Dictionary<string, string> globals = client.Globals("version", "system_time_zone");
        return new(
            (Path.Exists(service.Folder) || Path.Exists(Systemd.FileOf(service.Unit))) && !File.Exists(service.Marker),
            globals["version"],
            _server.Account.Command(service.Program, "--no-defaults", "--version").Text(),
            globals["system_time_zone"],
            Host.Run("date", "+%Z"),
            ExportFolder.Observe(_server.Data, service.Name, _server.Account)
        );
    }
}
