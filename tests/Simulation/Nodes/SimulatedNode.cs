using System.Net;
using VersionManager.Contracts.Control;
using VersionManager.Guests.Model;
using VersionManager.ProxyService;
using VersionManager.ProxyService.Tests.Fakes;
using VersionManager.Simulation.Time;

namespace VersionManager.Simulation.Nodes;

/// <summary>A node, whose daemon may be killed and started again, and whose power may be cut.</summary>
internal sealed class SimulatedNode
{
    // What the steps take on a real node with two processors.
    private static readonly Dictionary<UpgradeStep, TimeSpan> Steps = new()
    {
        [UpgradeStep.Boot] = TimeSpan.FromMilliseconds(115),
        [UpgradeStep.Install] = TimeSpan.FromMilliseconds(5),
        [UpgradeStep.Start] = TimeSpan.FromMilliseconds(119),
    };

    private readonly World _world;
    private readonly string _folder;

    /// <param name="number">The node's number, from 1.</param>
    /// <param name="world">What it shares with the others.</param>
    public SimulatedNode(int number, World world)
    {
        _world = world;
        Address = new IPAddress([10, (byte)(number >> 16), (byte)(number >> 8), (byte)number]);
        _folder = Path.Combine(world.Folder, Address.ToString());
        Clock = new NodeClock(world.Time);
        Guests = WithSteps(new FakeGuestHost());
    }

    /// <summary>Raised when the daemon is killed.</summary>
    public event Action? Killed;

    public IPAddress Address { get; }

    /// <summary>The application's data and clients.</summary>
    public SimulatedStore Store { get; } = new();

    /// <summary>What the application's hooks do.</summary>
    public Func<GuestCommand, CancellationToken, Task> Hook { get; set; } = (_, _) => Task.CompletedTask;

    /// <summary>The clock of the present daemon.</summary>
    public NodeClock Clock { get; private set; }

    /// <summary>The guests, which outlive the daemon.</summary>
    public FakeGuestHost Guests { get; private set; }

    /// <summary>The nodes that the application talks to, in either direction.</summary>
    public HashSet<SimulatedNode> Peers { get; } = [];

    /// <summary>Whether the host has power.</summary>
    public bool IsOn { get; private set; } = true;

    /// <summary>Null while none runs.</summary>
    public RunningDaemon? Daemon { get; private set; }

    /// <summary>Whether the steps of upgrades fail, as where a library is missing.</summary>
    public bool IsBroken { get; set; }

    /// <summary>The connections of its daemon.</summary>
    public HashSet<Connection> Connections { get; } = [];

    /// <summary>How many nodes fetch from this one now.</summary>
    public int Fetching { get; set; }

    /// <summary>How often one fetched from it.</summary>
    public int Fetches { get; set; }

    /// <summary>Starts the daemon; returns before it has resumed what the last one did.</summary>
    public void Start()
    {
        IsOn = true;
        Clock = new NodeClock(_world.Time);
        Daemon = new RunningDaemon(this, _folder, _world);
        _world.Invariants.Watch(this, Daemon);
        _ = _world.Invariants.GuardAsync(this, Daemon.StartAsync());
    }

    /// <summary>Kills the daemon. The guests go on.</summary>
    public void Kill()
    {
        Clock.End();
        Daemon = null;
        Killed?.Invoke();
        Killed = null;
        Guests = WithSteps(Guests.Survivors());
        foreach (Connection connection in Connections)
            connection.Reset();
        Connections.Clear();
    }

    /// <summary>Cuts the node's power: its guests are gone too.</summary>
    public void CutPower()
    {
        Kill();
        IsOn = false;
        Store.CutPower();
        Guests = WithSteps(new FakeGuestHost());
    }

    private FakeGuestHost WithSteps(FakeGuestHost guests)
    {
        guests.Logs = _folder;
        guests.During = (command, cancellation) => Hook(command, cancellation);
        guests.Before = async (step, _, cancellation) =>
        {
            if (!Steps.TryGetValue(step, out TimeSpan time))
                return;
            await Task.Delay(time, Clock, cancellation);
            if (IsBroken)
                throw new RefusalException(ProblemCode.GuestFailed, "A library is missing here.");
        };
        return guests;
    }
}
