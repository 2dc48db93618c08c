using VersionManager.Fleet.Building;

namespace VersionManager.Cmdlets;

// Maps the parameters, or a deployment file's section, to a request.
public sealed partial class NewAppReleaseCommand
{
    internal static ReleaseRequest RequestOf(ParameterSection section, VmCmdlet caller)
    {
        // On the command line, the parameter sets exclude these.
        if (section[nameof(Root)] is not null && (section[nameof(Image)] ?? section[nameof(Architecture)]) is not null)
            throw section.Error("Release.Root cannot be combined with Image or Architecture.");
        if (section[nameof(Architecture)] is not null && section[nameof(Image)] is null)
            throw section.Error("Release.Architecture needs Image.");
        using var values = section.ToCommand<NewAppReleaseCommand>(out var arguments);
        foreach (string warning in arguments.Values.SelectMany(TextTransformationAttribute.TakeWarnings).Distinct())
            caller.WriteWarning(warning);
        return values.ToRequest(caller, arguments);
    }

    private ReleaseRequest ToRequest(VmCmdlet caller, Dictionary<string, object> given) =>
        new()
        {
            Application = Application,
            Version = Version,
            Label = Label,
            Predecessor = Predecessor,
            Start = Start,
            Worker = Worker,
            Architecture = Architecture,
            Recipe = Recipe,
            User = User,
            GuestPath = GuestPath,
            WorkingFolder = WorkingFolder,
            Root = Root,
            Port = Port,
            HostPort = HostPort,
            State = State,
            Scratch = Scratch,
            Isolation = Isolation,
            Memory = Memory,
            Cpus = Cpus,
            StopSignal = StopSignal,
            Strategy = Strategy,
            FanOut = FanOut,
            StartupTimeoutSec = StartupTimeoutSec,
            StopTimeoutSec = StopTimeoutSec,
            MigrationTimeoutSec = MigrationTimeoutSec,
            MaxPause = MaxPause,
            OncePerFleet = OncePerFleet,
            Expires = Expires,
            Exclude = Exclude,
            Environment = Environment,
            Force = Force,
            Image = string.IsNullOrEmpty(Image) ? null : Image,
            SigningKey = caller.FullPathOf(SigningKey),
            Clustered = given.ContainsKey(nameof(Clustered)) ? Clustered.IsPresent : null,
            SharedState = given.ContainsKey(nameof(SharedState)) ? SharedState.IsPresent : null,
            ReadOnlyRoot = given.ContainsKey(nameof(ReadOnlyRoot)) ? ReadOnlyRoot.IsPresent : null,
            LoopbackClients = given.ContainsKey(nameof(LoopbackClients)) ? LoopbackClients.IsPresent : null,
            MigrationStart = given.ContainsKey(nameof(MigrationStart)) ? MigrationStart : null,
            Gateway = Gateway is null ? null : PlainValue.Of(Gateway),
            Asset = Asset is null ? null : PlainValue.Of(Asset),
            AssetHeader = AssetHeader is null ? null : PlainValue.Of(AssetHeader),
            Hooks = new()
            {
                Health = HealthHook,
                Migrate = MigrateHook,
                Verify = VerifyHook,
                Compensate = CompensateHook,
                Stop = StopHook,
                Check = CheckHook,
                Reverse = ReverseHook,
                Pause = PauseHook,
                Resume = ResumeHook,
                Cleanup = CleanupHook,
                Rejoin = RejoinHook,
                Follow = FollowHook,
                Activate = ActivateHook,
                Deactivate = DeactivateHook,
                Repair = RepairHook,
            },
        };
}
