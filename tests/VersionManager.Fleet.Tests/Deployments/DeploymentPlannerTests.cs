using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Contracts.Health;
using VersionManager.Contracts.Releases;
using VersionManager.Fleet.Deployments;
using VersionManager.Fleet.Rollouts;
using VersionManager.Fleet.Tests.Rollouts;

namespace VersionManager.Fleet.Tests.Deployments;

public sealed class DeploymentPlannerTests
{
    private static readonly Dictionary<string, Action<ModelDeployment>> Edits = new()
    {
        ["add n3"] = m => m.File = m.File with { Hosts = [.. m.File.Hosts, "n3"] },
        ["delete n2"] = m => m.File = m.File with { Hosts = [.. m.File.Hosts.Except(["n2"])] },
        ["rename n2"] = m => m.File = m.File with { Hosts = ["n1", m["n2"].Name = "web2"] },
        ["n2 down"] = m => m["n2"].IsDown = true,
        ["n2 untagged"] = m => (m.File, m.Selected) = (m.File with { Untagged = ["n2"] }, ["n1"]),
        ["select n1"] = m => m.Selected = ["n1"],
        ["other file"] = m => m.File = m.File with { File = "deploy.one.psd1" },
        ["n2 taken over"] = m => m["n2"].Record = m["n2"].Record! with { Id = "staging" },
        ["n2 stopped"] = m => m["n2"].Running.Clear(),
        ["n1 standby"] = m => m["n1"].Start(Fleets.Old),
        ["no records"] = m => m["n1"].Record = m["n2"].Record = null,
        ["version"] = m => m.File = m.File with { Release = m.File.Release with { Version = new(3, 0) } },
        ["cluster"] = m => m.File = m.File with { Release = m.File.Release with { Clustered = true } },
        ["state"] = m => m.File = m.File with { Release = m.File.Release with { State = ["/data"] } },
        ["no install"] = m => m.File = m.File with { MayInstall = false },
        ["approval"] = m => m.File = m.File with { Options = new() { RequireApproval = true } },
        ["setting"] = m => m.File.Settings["MODE"] = new("b"),
        ["delete setting"] = m => m.File.Settings.Remove("MODE"),
        ["hide setting"] = m => m.File.Settings["MODE"] = null,
        ["other secret"] = m => m.File.Settings["TOKEN"] = new("hunter3", IsSecret: true),
        ["no secret"] = m => m.File.Settings["TOKEN"] = null,
        ["update"] = m => m.File = m.File with { ReplacedSecrets = ["TOKEN"] },
        ["n2 secret"] = m => m["n2"].Set("TOKEN", new("hunter4", IsSecret: true)),
        ["by hand"] = m => m["n1"].Set("ZONE", new("west")),
        ["pooler"] = m => m.File.Settings["POOLER_PORT"] = new("6432"),
        ["n2 other pooler"] = m => m["n2"].Set("POOLER_PORT", new("6543")),
        ["release pooler"] = m =>
            m.File = m.File with
            {
                Release = m.File.Release with { Environment = new Dictionary<string, string> { ["POOLER_PORT"] = "6543" } },
            },
        ["https by hand"] = m => m["n1"].Set(new("/a.pem", "/a.pem", 443)),
        ["delete gateway"] = m => m.File = m.File with { Gateway = new() },
        ["folder"] = m => m.File = m.File with { Folders = new Dictionary<string, string> { ["/up"] = "/srv/up" } },
        ["inner folder"] = m => m.File = m.File with { Folders = new Dictionary<string, string> { ["/up/a"] = "/srv/a" } },
        ["n3 worker host"] = m => m.File = m.File with { WorkerHost = "n3" },
        ["select n3"] = m => m.Selected = ["n3"],
        ["n3 serves"] = m =>
        {
            (m.File, m["n3"].IsInstalled) = (m.File with { Hosts = ["n1", "n2", "n3"] }, true);
            m["n3"].Start(Fleets.New);
        },
        ["swapped folder"] = m => m.File = m.File with { Folders = new Dictionary<string, string> { ["/srv/up"] = "/up" } },
        ["folder in tree"] = m => m.File = m.File with { Folders = new Dictionary<string, string> { ["/app/up"] = "/srv/up" } },
        ["n1 granted"] = m => m["n1"].Grant(new(FolderKind.Shared, "/srv/old", "/up")),
        ["n2 uploads"] = m =>
        {
            m["n2"].Share(["/up"]);
            m["n2"].Files["photo"] = "/shared/up";
        },
        ["shared"] = m => m.File = m.File with { Release = m.File.Release with { Shared = ["/up"] } },
        ["accept loss"] = m => m.File = m.File with { Options = m.File.Options with { AcceptDataLoss = true } },
        ["worker"] = m => m.File = m.File with { Release = m.File.Release with { Worker = ["cron"] } },
        ["worker host"] = m => m.File = m.File with { WorkerHost = "N2" },
        ["n2 idle"] = m => m["n2"].RunsWorker = false,
        ["n2 behind"] = m =>
        {
            m["n2"].Running.Clear();
            m["n2"].Start(Fleets.Old);
            m.File = m.File with { IsFromNodes = true };
        },
        ["port only"] = m => m.File = m.File with { Gateway = new(HttpsPort: 8443) },
    };

    [Theory]
    [InlineData("add n3", @"^Install the daemon on n3\. .*gateway on n3.* MODE on n3\. Set the secret TOKEN on n3\. Start web")]
    [InlineData("add n3, version", @"Roll out\. .* Start web 3\.0 on n3\.$")]
    [InlineData("n2 stopped", @"^Start web 2\.0 on n2\.$")]
    [InlineData("setting", @"^Set MODE on n1, n2\. Restart web 2\.0 on n1, n2, one")]
    [InlineData("setting, version", @"^Set MODE on n1, n2\. Roll out\.$")]
    [InlineData("delete setting", @"^Remove MODE from n1, n2\. Restart")]
    [InlineData("delete setting, no records", "^Record the")]
    [InlineData("hide setting", @"^Set the secret MODE on n1, n2\.$")]
    [InlineData("other secret, update", @"^Set the secret TOKEN on n1, n2\. Restart")]
    [InlineData("delete gateway, https by hand", @"^Change the gateway on n1, n2: trust no proxy\.$")]
    [InlineData("delete n2", "^Drain and stop web on n2,")]
    [InlineData("delete n2, n2 down", "^Forget n2,")]
    [InlineData("delete n2, delete setting, other file", "^Record the")]
    [InlineData("delete n2, n2 taken over", "^Record the")]
    [InlineData("n1 standby", @"^Roll out\.$")]
    [InlineData("n1 standby, n2 down", "^Record the")]
    [InlineData("rename n2", "^Record the")]
    [InlineData("folder", @"^Mount the host's /srv/up at /up on n1, n2, .* Restart web 2\.0 on n1, n2")]
    [InlineData("worker, worker host, n2 idle", @"^Run no worker on n1\. Run the worker on n2\.$")]
    [InlineData("n2 idle, version", @"^Roll out\. Run the worker on n2\.$")]
    [InlineData("n2 behind", @"^Roll out\.")]
    [InlineData("n2 behind, n3 serves", @"Start web 2\.0 on n2\.")]
    [InlineData("worker, n2 idle, add n3, n3 worker host, version", @"Roll out\. .*Run no worker on n1\. Start web 3\.0 on n3")]
    public async Task Plan_AfterAnEdit_HasItsStepsAndNoSecret(string edits, string pattern)
    {
        string text = (await EditedAsync(edits)).Text();

        Assert.Matches(pattern, text);
        Assert.DoesNotContain("hunter", text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("update")]
    [InlineData("no secret")]
    [InlineData("by hand, https by hand")]
    [InlineData("select n1")]
    [InlineData("select n1, add n3, delete n2")]
    public async Task Plan_WithoutADifferenceThatTheFileOwns_IsEmptyAndQuiet(string edits)
    {
        DeploymentPlan plan = (await EditedAsync(edits)).Plan();

        Assert.Empty(plan.Steps);
        Assert.Empty(plan.Warnings.Concat(plan.Problems));
        Assert.Empty(plan.Findings);
    }

    [Theory]
    [InlineData("add n3, no secret", "TOKEN on n3. Set $env:VM_SECRET_TOKEN")]
    [InlineData("add n3, other secret", "differs from the value on n1, n2")]
    [InlineData("add n3, no install", "not installed on n3")]
    [InlineData("delete n2, cluster", "quorum")]
    [InlineData("port only", "need Gateway.CertificatePath")]
    [InlineData("folder, n1 granted", "n1: /up is in /srv/old, and the file names /srv/up")]
    [InlineData("folder, n2 uploads", "n2: /up is in /shared/up")]
    [InlineData("folder in tree", "no folder /app/up")]
    [InlineData("shared, swapped folder", "the wrong way round")]
    [InlineData("inner folder, n2 uploads", "/up/a would hide what /shared/up has")]
    [InlineData("worker, add n3, n3 worker host, select n3", "must stop on the other hosts")]
    [InlineData("n2 uploads, version", "n2: web 3.0 would not have the files in /up")]
    [InlineData("worker host", "has no worker")]
    [InlineData("worker, worker host, delete n2", "not one of the file's hosts")]
    public async Task Plan_ThatCannotWork_HasAProblem(string edits, string text) =>
        Assert.Contains(text, Assert.Single((await EditedAsync(edits)).Plan().Problems), StringComparison.Ordinal);

    [Theory]
    [InlineData("other secret", "keeps its value on n1, n2")]
    [InlineData("no secret, n2 secret", "different values of the secret TOKEN")]
    [InlineData("n2 untagged", "no longer selects n2")]
    [InlineData("n2 down", "cannot be applied to n2")]
    [InlineData("delete n2, n2 down", "cannot be stopped")]
    [InlineData("setting, approval", "no approval")]
    [InlineData("folder, n2 uploads, accept loss", "cp -an '/shared/up/.' '/srv/up'")]
    [InlineData("release pooler, pooler", "POOLER_PORT changes on n1, n2.")]
    public async Task Plan_ThatLeavesADifference_Warns(string edits, string text) =>
        Assert.Contains(text, Assert.Single((await EditedAsync(edits)).Plan().Warnings), StringComparison.Ordinal);

    [Theory]
    [InlineData("n2 uploads, version, shared")]
    [InlineData("n2 uploads, version, accept loss")]
    [InlineData("n2 behind, n3 serves")]
    public async Task Plan_ThatKeepsTheFilesOrMayLoseThem_HasNoProblem(string edits) =>
        Assert.Empty((await EditedAsync(edits)).Plan().Problems);

    [Theory]
    [InlineData("add n3, by hand, https by hand", "NewHostDiffers", "outside the file: ZONE, HTTPS.")]
    [InlineData("add n3, state", "NewHostIsEmpty", "No data is copied to n3")]
    [InlineData("n2 uploads, delete n2", "FilesLeftOnHost", "The files in /up would stay on n2, in /shared/up")]
    [InlineData("worker, add n3, n3 worker host, n2 down", "WorkerRunsTwice", "cannot be stopped on n2")]
    public async Task Plan_WithAHarm_NeedsConsent(string edits, string id, string text)
    {
        Finding found = Assert.Single((await EditedAsync(edits)).Plan().Findings);

        Assert.Contains(text, found.Message, StringComparison.Ordinal);
        Assert.True(Consent.None.Refuses(found));
        Assert.False(Consent.Of([id]).Refuses(found));
    }

    [Theory]
    [InlineData("setting", "2.0", "n1, n2")]
    [InlineData("delete n2", "2.0", "n2")]
    [InlineData("n1 standby", "1.0", "n1")]
    [InlineData("by hand", "2.0", null)]
    [InlineData("delete gateway", "2.0", null)]
    public async Task Plan_ThatStopsAGuestWithFilesInMemory_NamesItsNodes(string edits, string version, string? nodes)
    {
        ModelDeployment model = await EditedAsync(edits);
        ObservedState observed = model.Observe();
        var health = new AppHealthInfo("web", new(version), HealthState.Healthy, null, default, 0, null, null, null)
        {
            UnsavedFolders = ["/up"],
        };
        NodeState WithFiles(NodeState node) =>
            node.Snapshot.Find(health.Version) is null ? node : node with { Health = [health] };

        observed = observed with
        {
            Nodes = [.. observed.Nodes.Select(WithFiles)],
            Deleted = [.. observed.Deleted.Select(WithFiles)],
        };

        Assert.Equal(nodes, DeploymentPlanner.Plan(model.File, observed).Findings.SingleOrDefault()?.Arguments[2]);
    }

    [Fact]
    public async Task Plan_ThatReplacesARolloutWithFilesOfItsOwn_HasAProblem()
    {
        ModelDeployment model = await EditedAsync("version");
        model.File = model.File with { Release = model.File.Release with { Strategy = ReleaseStrategy.Single } };
        var own = new FolderInfo("web", FolderKind.State, "/own", false, new(2, 5)) { HasFiles = true, IsActive = true };
        ObservedState observed = model.Observe();

        observed = observed with { Nodes = [observed.Nodes[0] with { Folders = [own] }, observed.Nodes[1]] };

        Assert.StartsWith(
            "n1: the rollback of 2.5",
            Assert.Single(DeploymentPlanner.Plan(model.File, observed).Problems),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(9, false)]
    public async Task State_ThatAMigrateHookHasLeftEmpty_IsReported(long copied, bool isReported)
    {
        ModelDeployment model = await EditedAsync("version");
        model.File = model.File with { Release = model.File.Release with { Strategy = ReleaseStrategy.Single } };
        NodeState node = model.Observe().Nodes[0];
        var old = new FolderInfo("web", FolderKind.State, "/old", false, Fleets.New) { GuestPath = "/up", Bytes = 9 };
        FolderInfo next = old with { Version = new(3, 0), HostPath = "/new", Bytes = copied };

        string? loss = new FolderChanges(model.File).FindUncopied(
            node with
            {
                Folders = [old],
            },
            node with
            {
                Folders = [old, next],
            }
        );

        Assert.Equal(isReported, loss?.Contains("from /old to /new") == true);
    }

    [Fact]
    public async Task Plan_ThatMovesOrRemovesAPooler_Warns()
    {
        ModelDeployment model = await EditedAsync("pooler, n2 other pooler");
        string moved = Assert.Single(model.Plan().Warnings);
        await model.RunAsync();
        Assert.Empty(model.Plan().Warnings);

        model.File.Settings.Remove("POOLER_PORT");

        Assert.StartsWith("POOLER_PORT changes on n2. The pooler closes", moved, StringComparison.Ordinal);
        Assert.StartsWith("POOLER_PORT changes on n1, n2.", Assert.Single(model.Plan().Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("setting", 0)]
    [InlineData("update", 1)]
    public async Task Plan_ForAnUnhealthyVersion_PassesThePreflightOnlyWithARestart(string edits, int problems)
    {
        ModelDeployment model = await EditedAsync(edits);
        NodeState node = model.Observe().Nodes[0];
        NodeSnapshot unhealthy = node.Snapshot with
        {
            Versions = [node.Snapshot.Versions[0] with { Health = HealthState.Unhealthy }],
        };

        DeploymentPlan plan = DeploymentPlanner.Plan(model.File, new([node with { Snapshot = unhealthy }], null));

        Assert.Equal(problems, new FleetChecks(model.File.Release, plan.Fleet, model.File.Options).Problems().Count());
    }

    [Fact]
    public async Task Plan_ForAnUninstalledHostThatKeptItsSecret_DoesNotAskForIt()
    {
        ModelDeployment model = await EditedAsync("no secret");
        model["n2"].IsInstalled = false;

        Assert.Empty(model.Plan().Problems);
        Assert.StartsWith("Install the daemon on n2.", model.Text(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Run_ForAHostThatReturnsAfterARotation_ReplacesItsSecret()
    {
        ModelDeployment model = await EditedAsync("delete n2, other secret, update");
        await model.RunAsync();
        model.File = model.File with { Hosts = ["n1", "n2"], ReplacedSecrets = [] };

        await model.RunAsync();

        Assert.Equal("hunter3", model["n2"].Settings["TOKEN"].Value);
    }

    [Fact]
    public async Task Plan_AfterARolloutToOneNode_GatesOnlyTheOthers()
    {
        ModelDeployment model = await EditedAsync("version, select n1");
        await model.RunAsync();
        model.Selected = null;

        DeploymentPlan plan = model.Plan();

        Assert.Equal("n2", NodeNames.Of(plan.NodesOf(DeploymentAction.RollOut)));
        Assert.Empty(new FleetChecks(model.File.Release, plan.Fleet, model.File.Options).Problems());
        Assert.Empty(new OptionChecks(model.File.Release, plan.Fleet, new() { Canary = ["n1"] }).Problems());
    }

    [Theory]
    [InlineData(AppVersionState.Available, "New-VmGuest")]
    [InlineData(AppVersionState.Running, "An older version is active on n2")]
    public async Task Plan_ForAPeerWithOlderData_HasAProblem(AppVersionState state, string text)
    {
        ModelDeployment model = await EditedAsync("state");
        ObservedState observed = model.Observe();
        NodeSnapshot older = observed.Nodes[1].Snapshot with
        {
            Versions = [Fleets.Known(Fleets.Old, state) with { StatePath = ["/state"] }],
            Active = state == AppVersionState.Running ? Fleets.Old : null,
            Peers = [model["n1"].Address],
        };

        DeploymentPlan plan = DeploymentPlanner.Plan(
            model.File,
            observed with
            {
                Nodes = [observed.Nodes[0], observed.Nodes[1] with { Snapshot = older }],
            }
        );

        Assert.Contains(text, Assert.Single(plan.Problems), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Run_WhoseSecondRestartFails_RestoresBothNodesAndStartsNoOther()
    {
        ModelDeployment model = await EditedAsync("delete setting, other secret, update, delete gateway, add n3");
        var before = model.Hosts.Select(host => (host.Store.Current, host.Gateway)).ToArray();
        model.Failing = "n2";

        await Assert.ThrowsAsync<NodeException>(model.RunAsync);

        Assert.Equal(before, model.Hosts.Select(host => (host.Store.Current, host.Gateway)));
        Assert.Empty(model["n1"].Pending(model.File.Release.Version));
        Assert.Null(model["n3"].Active);
    }

    [Fact]
    public async Task Run_WhileSomeoneElseChangesANode_Fails()
    {
        ModelDeployment model = await EditedAsync("setting");
        model.BeforeChange = () => model["n1"].Set("MODE", new("other"));

        NodeException error = await Assert.ThrowsAsync<NodeException>(model.RunAsync);

        Assert.Contains("Another run would do this: Set MODE on n1.", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Run_WhileANodeFallsBackToAnOlderVersion_Fails()
    {
        ModelDeployment model = await EditedAsync("delete gateway");
        model.BeforeChange = () =>
        {
            model["n1"].Running.Clear();
            model["n1"].Running[Fleets.Old] = model["n1"].Settings;
        };

        NodeException error = await Assert.ThrowsAsync<NodeException>(model.RunAsync);

        Assert.EndsWith("Roll out web 2.0.", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Run_ThatLosesTheLock_WritesNothingMore()
    {
        ModelDeployment model = await EditedAsync("setting");
        model.BeforeChange = () => model.HasLock = false;

        await Assert.ThrowsAsync<NodeException>(model.RunAsync);

        Assert.Equal(["a", "a"], model.Hosts[..2].Select(host => host.Settings["MODE"].Value));
    }

    [Fact]
    public async Task Nodes_ThatAnotherRunHasWrittenTo_CountAsChanged()
    {
        ModelDeployment model = await EditedAsync("setting");
        ObservedState before = model.Observe();
        Assert.False(model.Observe().WasChangedSince(before, "asleep", []));

        await model.RunAsync();

        Assert.True(model.Observe().WasChangedSince(before, "asleep", []));
        Assert.False(model.Observe().WasChangedSince(before, model.File.Nonce, ["n1", "n2"]));
        Assert.True(before.WasChangedSince(before, "undone by another run", ["n1"]));
    }

    [Fact]
    public async Task Release_ThatAGateRolledBack_GivesWayToTheActiveOne()
    {
        ModelDeployment model = await EditedAsync("version");
        Assert.Null(model.Observe().RolledBackFrom(new(3, 0)));
        model.Failing = "n2";

        await model.RunAsync();

        Assert.Equal(new(2, 0), model.Observe().RolledBackFrom(new(3, 0))!.Snapshot.Active);
    }

    [Fact]
    public async Task Release_ThatFailsOnALateHost_IsNotRolledBack()
    {
        ModelDeployment model = await EditedAsync("version, select n1");
        await model.RunAsync();
        (model.Selected, model.Failing) = (null, "n2");

        await model.RunAsync();

        Assert.Null(model.Observe().RolledBackFrom(new(3, 0)));
    }

    [Fact]
    public async Task Host_ThatWasDownInARotation_NeedsTheNewSecret()
    {
        ModelDeployment model = await EditedAsync("n2 down, other secret, update");
        model.File = model.File with { Options = new() { FailureBudget = "1" } };
        await model.RunAsync();
        (model["n2"].IsDown, model.File) = (false, model.File with { ReplacedSecrets = [] });

        Assert.StartsWith("Set the secret TOKEN on n2. Restart", model.Text(), StringComparison.Ordinal);
        Edits["no secret"](model);
        Assert.Contains("TOKEN on n2", Assert.Single(model.Plan().Problems), StringComparison.Ordinal);
    }

    [Fact]
    public void OlderSettings_ThatOnlyOneNodeReports_AreNotCopied()
    {
        Assert.Equal(["MODE"], OlderSettings.Common([Reporting("MODE", "LD_PRELOAD"), Reporting("MODE")])![0].Values.Keys);

        static DeploymentInfo Reporting(params string[] names) =>
            new(null, false, new Dictionary<string, string>())
            {
                Replaced = [new(Fleets.New, names.ToDictionary(name => name), [])],
            };
    }

    private static async Task<ModelDeployment> EditedAsync(string edits)
    {
        var model = new ModelDeployment();
        model.File = model.File with
        {
            Settings = new() { ["MODE"] = new("a"), ["TOKEN"] = new("hunter2", IsSecret: true) },
            Gateway = new(TrustedProxies: ["10.0.0.5"]),
        };
        await model.RunAsync();
        foreach (string edit in edits.Split(", "))
            Edits[edit](model);
        return model;
    }
}
