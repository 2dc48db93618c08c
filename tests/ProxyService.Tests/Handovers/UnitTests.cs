using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Handovers;

namespace VersionManager.ProxyService.Tests.Handovers;

public sealed class UnitTests
{
    private const string Package = """
        [Unit]
        After=network.target
        [Service]
        Type=notify
        ExecStart=/usr/sbin/db \
        # TasksMax=1
          --Nice=5
        ExecStartPre=/usr/sbin/check --password=secret
        ProtectSystem=full
        MemoryDenyWriteExecute=true
        LimitNOFILE=10000
        Nice=3
        """;

    private const string Override =
        "[Unit]\r\nRequires=srv.mount\r\n[Service]\r\n TasksMax = 9000\r\nNice=\r\nLimitMEMLOCK=infinity\r\nNUMAPolicy=local\r\n"
        + "Environment=TZ=UTC\r\nFutureOption=1\\";

    private static readonly UnitStatus Imported = UnitStatus.Parse("Id=db.service\nFragmentPath=/lib/db\nEnvironment=TZ=UTC") with
    {
        Directives = [.. UnitDirective.Parse("/lib/db", Package), .. UnitDirective.Parse("/etc/override", Override)],
    };

    private static readonly UnitStatus New = UnitStatus.Parse("Id=new.service");

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Import_NamesEveryDirectiveThatIsLost_WithoutSecrets(bool hasRecipe)
    {
        HostPlan plan = UnitDifferences.AddTo(new(), Imported, hasRecipe, []);

        Assert.Equal(
            [
                "The guest does not get these from db.service: TasksMax=9000, LimitMEMLOCK=infinity, NUMAPolicy=local, "
                    + "ExecStartPre, FutureOption.",
                "Neither the release nor a setting has these variables of db.service: TZ.",
                "The guest's own isolation replaces that of db.service: ProtectSystem, MemoryDenyWriteExecute.",
            ],
            plan.Warnings!.Concat(plan.Changes!)
        );
        Assert.Equal(hasRecipe ? 0 : 2, plan.Warnings!.Count);
    }

    [Theory]
    [InlineData("", "root", null, "stop timeout of db.service is 10min")]
    [InlineData("Group=33", "root", 600, "-User root:33")]
    [InlineData("Group=33", "0:33", 600, null)]
    [InlineData("Group=root", "root", 600, null)]
    [InlineData("IPAddressAllow=10.0.0.0/8", "root", 600, "(IPAddressAllow) does not apply")]
    public void Import_OfARelease_WarnsOfWhatItChanges(string shown, string user, int? stopSeconds, string? warning)
    {
        UnitStatus unit = UnitStatus.Parse($"Id=db.service\nTimeoutStopUSec=10min\n{shown}") with
        {
            Directives = [new("/lib/db", "Service", "TimeoutStopSec", "600")],
        };

        HostPlan plan = UnitDifferences.AddTo(new(User: user, StopTimeoutSeconds: stopSeconds), unit, hasRecipe: false, []);

        Assert.Equal(warning is null ? 0 : 1, plan.Warnings!.Count);
        Assert.All(plan.Warnings, text => Assert.Contains(warning!, text));
    }

    [Theory]
    [InlineData("localhost", true)]
    [InlineData("", false)]
    public void Export_CarriesAnAllowList_UnlessAnotherDropInResetsIt(string other, bool isCarried)
    {
        UnitStatus from = Imported with { Directives = [new("/lib/db", "Service", "IPAddressAllow", "10.0.0.0/8")] };
        UnitStatus to = New with { Directives = [new("/etc/10.conf", "Service", "IPAddressAllow", other)] };

        Assert.Equal(isCarried, new CarriedDirectives(from, to).DropIn is not null);
    }

    [Fact]
    public void Export_CarriesLimitsInOrder_AndNamesTheRest()
    {
        var carried = new CarriedDirectives(Imported, New, "NUMAPolicy");

        Assert.EndsWith("[Service]\nLimitNOFILE=10000\nNice=3\nTasksMax=9000\nNice=\nLimitMEMLOCK=infinity\n", carried.DropIn);
        Assert.Contains(
            ": ExecStartPre, ProtectSystem, MemoryDenyWriteExecute, Requires, NUMAPolicy, Environment, FutureOption.",
            Assert.Single(carried.AddTo(new()).Warnings!)
        );
    }

    [Fact]
    public void Export_ToAnInstanceOfTheSameTemplate_NeedsNothingOfItsFiles()
    {
        var carried = new CarriedDirectives(Imported, New with { Directives = Imported.Directives });

        Assert.Null(carried.DropIn);
        Assert.Empty(carried.AddTo(new()).Warnings!);
    }

    [Theory]
    [InlineData("activating", 0, true)]
    [InlineData("deactivating", 4, true)]
    [InlineData("deactivating", 6, false)]
    [InlineData("failed", 4, false)]
    public void Start_IsUnfinishedUntilTheUnitHasBeenActive(string state, int active, bool expected)
    {
        string shown = $"ActiveState={state}\nInactiveExitTimestampMonotonic=5\nActiveEnterTimestampMonotonic={active}";

        Assert.Equal(expected, UnitStatus.Parse(shown).HasUnfinishedStart);
    }

    [Fact]
    public void Export_WarnsOfALimitThatAnotherDropInOverrides_AndOfAUnitThatIsGone()
    {
        UnitStatus limited = New with { Directives = [new("/etc/10.conf", "Service", "TasksMax", "100")] };
        var purged = UnitStatus.Parse("Id=db.service\nLoadState=not-found");

        Assert.Contains("TasksMax", Assert.Single(new CarriedDirectives(Imported, limited).AddTo(new()).Warnings!));
        Assert.Contains("not-found", Assert.Single(new CarriedDirectives(purged, New).AddTo(new()).Warnings!));
    }

    [Fact]
    public void NamesIn_TakesNoPartOfAValue() =>
        Assert.Equal(["A", "B", "C"], UnitDifferences.NamesIn("A=--password c2VjcmV0=\n# X=1\nB='1\nkey='\n C = 1\\\nkey=\n"));

    [Theory]
    [InlineData("db.service", 0)]
    [InlineData("epmd.socket", 1)]
    public void PortOwner_WithCommands_WarnsOfASocketUnit(string unit, int warnings) =>
        Assert.Equal(warnings, new PortOwner("tcp/1", "db", unit).Check(new(Warnings: [])).Warnings!.Count);

    [Fact]
    public void Files_IncludeDropInsWithSpaces() =>
        Assert.Equal(["/a", "/b c", "/d"], UnitStatus.Parse("FragmentPath=/a\nDropInPaths=\"/b c\" /d").Files);

    [Theory]
    [InlineData("db.service", 0)]
    [InlineData("snap.docker.dockerd.service", 1)]
    [InlineData(null, 1)]
    public void PortOwner_ThatMayStopWithTheUnit_IsAccepted(string? unit, int warnings) =>
        Assert.Equal(warnings, new PortOwner("tcp/1", "db", unit).Check(new("db.service", Warnings: [])).Warnings!.Count);

    [Fact]
    public void PortOwner_OfAnotherUnit_IsRefusedByName()
    {
        string? unit = PortOwner.SocketUnit("[::]:14369 a.socket a.service\n[::]:4369  epmd.socket epmd.service\n", "tcp/4369");

        var error = Assert.Throws<RefusalException>(() => new PortOwner("tcp/4369", "systemd", unit).Check(new("db.service")));

        Assert.Equal("tcp/4369 belongs to epmd.socket, not to db.service.", error.Title);
        Assert.Contains("stop and disable epmd.socket", error.Detail);
    }
}
