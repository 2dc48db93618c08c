using System.Net;
using VersionManager.Contracts.Control;
using VersionManager.Guests.Links;
using VersionManager.Guests.Model;
using VersionManager.Kernel.Files;
using VersionManager.Storage;

namespace VersionManager.Guests.Registry;

/// <summary>A guest of this node: the isolated instance of one version.</summary>
public sealed class Guest
{
    private volatile GuestRecord _record;

    internal Guest(GuestRecord record, GuestLink link, GuestFolders folders)
    {
        _record = record;
        Link = link;
        Folders = folders;
        Channel = new GuestChannel();
        Channel.Report(record.Stage);
        if (record.State == GuestState.Failed)
            Gone.TrySetResult();
    }

    /// <summary>What the guest is made of.</summary>
    public GuestSpec Spec => Record.Spec;

    /// <summary>The application's name, or that of its shadows.</summary>
    public string Application => Spec.Application;

    /// <summary>The version that the guest runs.</summary>
    public Version Version => Spec.Version;

    /// <summary>The guest's slot, from 1.</summary>
    public int Slot => Record.Slot;

    /// <summary>The guest's address on the node's side of its link.</summary>
    public IPAddress PrivateAddress => Link.PrivateAddress;

    /// <summary>Whether the guest is starting, runs, is stopping or has failed.</summary>
    public GuestState State => Record.State;

    /// <summary>How far the guest's boot has come.</summary>
    public GuestStage Stage => Record.Stage;

    /// <summary>Why the guest failed; null where it did not.</summary>
    public string? Reason => Record.Reason;

    /// <summary>Whether the agent is that of 904ad65, which silently drops a command's input and does not stream.</summary>
    internal bool HasFirstAgent { get; set; }

    /// <summary>Which files of the host its new state folder hides; null for none. It is not stored.</summary>
    public string? HiddenDataWarning { get; internal set; }

    /// <summary>The file that the guest's standard output and error go to.</summary>
    public string LogPath => Folders.Log;

    /// <summary>Completes when no process of the guest runs any more, for whatever reason.</summary>
    public Task Ended => Gone.Task;

    internal GuestLink Link { get; }

    internal GuestFolders Folders { get; }

    internal GuestChannel Channel { get; }

    internal TaskCompletionSource Gone { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Cancelled when the guest is told to stop, which ends whatever is being done with it.</summary>
    internal CancellationTokenSource Stopping { get; } = new();

    /// <summary>Held while the guest's processes, link and folders are made or removed.</summary>
    internal SemaphoreSlim Gate { get; } = new(1);

    /// <summary>Why the guest ended, as its agent said; null where the agent has not said.</summary>
    internal string? EndReason { get; set; }

    /// <summary>The length of the log when the guest started; 0 if an earlier daemon started it.</summary>
    internal long LogStart { get; set; }

    internal GuestRecord Record
    {
        get => _record;
        set => _record = value;
    }

    /// <summary>Adds the application's current settings to a command's environment.</summary>
    internal GuestCommand WithSettings(GuestCommand command) =>
        Folders.Options.Settings?.EnvironmentOf(Spec.Manifest.Application, Spec.Manifest.Version) is { Count: > 0 } settings
            ? command with
            {
                Environment = command.Environment.UnionBy(settings, variable => variable.Key).ToDictionary(),
            }
            : command;

    /// <summary>The last lines of the log without secrets, for an error message.</summary>
    internal string LastOutput()
    {
        string output = LogFile.LastWords(
            LogPath,
            tail => Folders.Options.Settings?.RedactTail(Spec.Manifest.Application, tail) ?? tail,
            LogStart
        );
        return output + AccessHint.For(Spec.Manifest, output);
    }

    /// <summary>Makes or removes something of the guest while nobody else does (<see cref="Gate"/>).</summary>
    internal async Task AloneAsync(Func<Task> work)
    {
        using SemaphoreHold held = await SemaphoreHold.EnterAsync(Gate, CancellationToken.None);
        await work();
    }

    /// <summary>Kills every process of a shadow, without waiting.</summary>
    public void KillShadow()
    {
        if (Spec.Shadow is not null)
            Record.Process?.Kill();
    }

    /// <summary>The guest as the control API shows it.</summary>
    public GuestInfo ToInfo()
    {
        GuestRecord record = Record;
        return new GuestInfo(
            Application,
            Version,
            Spec.Isolation,
            record.State,
            record.Slot,
            PrivateAddress.ToString(),
            record.Process?.Id ?? 0,
            record.Started,
            GuestMemory.Parse(Spec.Manifest.Memory),
            record.Reason,
            Link.Ip6PrivateAddress is null ? null : record.Ip6Address
        );
    }
}
