using System.Text.Json;
using System.Text.Json.Serialization;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Hosts;

/// <summary>
/// <c>vmrecipe RECIPE host PHASE</c>: gives up root's rights, and then plans, applies or undoes a recipe's steps. Standard output
/// has only the plan.
/// </summary>
public static class HostPhases
{
    public const string Command = "host";

    private const string OfExport = "-export";

    /// <summary>Returns the exit status.</summary>
    public static int Run(
        Hook hook,
        string[] arguments,
        Func<Hook, IImport> import,
        Func<Hook, IExport> export,
        bool asUnit = false
    )
    {
        switch (arguments)
        {
            case ["discover"]:
                var search = ServerSearch.Observe(hook["VM_UNIT"], hook["VM_PORT"]);
                Print(hook, Discover(hook, import, EnterServer(asUnit ? search.WithUnitsAccount() : search)));
                break;
            case ["prepare" or "revert"]:
                Import(import(hook), isRevert: arguments[0] == "revert");
                break;
            case ["plan-export"]:
                Print(hook, PlanExport(hook, export));
                break;
            case ["prepare-export" or "adopt" or "revert-export" or "finish-export"]:
                ExportedRelease.Enter(hook);
                Export(export(hook), ExportedRelease.Marker(hook), arguments[0]);
                break;
            case [string phase] when phase.EndsWith(OfExport, StringComparison.Ordinal):
                ExportedRelease.Enter(hook);
                Replicate(export(hook).Replication, phase[..^OfExport.Length]);
                break;
            case [string phase] when hook.Plan.ImportSparePort is not null:
                IImport replicated = import(hook);
                EnterOrigin(replicated);
                Replicate(replicated.Replication, phase);
                break;
            default:
                throw UnknownPhase(string.Join(' ', arguments));
        }
        return 0;
    }

    /// <summary>Prints the plan of an upgrade to the programs that VM_TO names, and returns the exit status.</summary>
    public static int PlanUpgrade(Hook hook, ServerSearch search, Func<Hook, IImport> import, IUpgrade upgrade)
    {
        EnterServer(search);
        DatabaseUpgradePlan plan = upgrade.Plan(search, () => Discover(hook, import, search));
        hook.Consent.Judge(plan.Release?.Findings ?? []).Require();
        Console.WriteLine(JsonSerializer.Serialize(plan, PlanJson.Default.DatabaseUpgradePlan));
        return 0;
    }

    /// <summary>Adds the notes and warnings to a plan.</summary>
    /// <exception cref="HookException">There are refusals.</exception>
    public static HostPlan With(this HostPlan plan, IEnumerable<Finding> findings)
    {
        Finding[] all = findings.Require();
        return plan with
        {
            Changes = [.. plan.Changes ?? [], .. all.Texts(Severity.Note)],
            Warnings = [.. plan.Warnings ?? [], .. all.Texts(Severity.Warning)],
            Findings = [.. plan.Findings, .. all.Where(finding => finding.Severity == Severity.Warning)],
        };
    }

    /// <summary>Says how long the restart in a handover takes. Without seconds, it is short.</summary>
    /// <param name="plan">Of an import, an export or an upgrade.</param>
    /// <param name="seconds">The expected pause.</param>
    /// <param name="reason">Completes "because".</param>
    public static HostPlan WithRestart(this HostPlan plan, int? seconds, string? reason)
    {
        if (seconds is null)
            return plan;
        plan = plan with { RestartSeconds = seconds, RestartReason = reason };
        return plan.With([Finding.Note($"Clients wait about {seconds} s for each restart of the server, because {reason}.")]);
    }

    /// <summary>Runs every action, because one that fails must not leave the others' changes behind.</summary>
    /// <exception cref="HookException">It names all failures.</exception>
    public static void RunAll(IEnumerable<Action> actions)
    {
        List<string> failures = [];
        foreach (Action action in actions)
        {
            try
            {
                action();
            }
            catch (Exception error) when (Hook.IsExpected(error))
            {
                failures.Add(error.Message);
            }
        }
        if (failures.Count > 0)
            throw new HookException(string.Join(' ', failures.Distinct()));
    }

    private static ServerSearch EnterServer(ServerSearch search)
    {
        search.Check().Require();
        Identity.Enter(search.Process?.Account ?? Account.Find("nobody"));
        return search;
    }

    private static HostPlan Discover(Hook hook, Func<Hook, IImport> import, ServerSearch search)
    {
        HostPlan plan = ServiceSettings.AddLocale(import(hook).Discover(search), search.Process?.Environment ?? []);
        IImport planned = import(After(plan, hook));
        // The later phases and the guest get this account's rights.
        if (!Account.IsCurrent(planned.Origin.Account) || !Account.IsCurrent(plan.User))
            throw new HookException($"The plan names another account than {Account.Current.User}, which runs the server.");
        Array.ForEach(planned.Origin.Data, folder => HostPath.AddGuestFolder(folder, isOpened: false));
        string application = hook.Require("VM_APPLICATION");
        foreach (
            UnitFolder folder in plan.Units()
                .SelectMany(unit => UnitFolder.Observe(unit, search.Process?.Program ?? ""))
                .Distinct()
        )
            plan = folder.AddTo(plan, application);
        plan = ServerLog.Observe(plan, search.Process).AddTo(plan, application, planned.Origin.Data);
        Step[] steps = [.. planned.Prepare()];
        string[] created = [.. steps.OfType<CreateFolder>().Select(step => step.Folder)];
        return plan.With([
            .. (plan.Folders ?? []).Where(grant => !created.Contains(grant.HostPath)).SelectMany(HostRules.CheckGrant),
            .. steps.SelectMany(step => step.Check()),
            .. Describe(steps),
        ]);
    }

    private static HookException UnknownPhase(string phase) => new($"Unknown phase '{phase}'.");

    private static void Replicate(IReplicatedHandover? handover, string phase)
    {
        if (handover is null)
            throw UnknownPhase(phase);
        (string incoming, string replaced) = (HostPlan.IncomingFolder(handover.Data), HostPlan.ReplacedFolder(handover.Data));
        Array.ForEach([incoming, replaced], folder => HostPath.AddGuestFolder(folder, isOpened: false));
        Action action = phase switch
        {
            "prepare-replica" => handover.PrepareReplica,
            "replicate" => handover.Replicate,
            "hand-over" => handover.HandOver,
            "retire" => handover.Retire,
            "discard-previous" => () => handover.Discard(replaced, isNext: false),
            "discard-next" => () => handover.Discard(incoming, isNext: true),
            _ => throw UnknownPhase(phase),
        };
        action();
    }

    private static void EnterOrigin(IImport import)
    {
        Array.ForEach(import.Origin.Data, folder => HostPath.AddGuestFolder(folder, isOpened: false));
        Identity.Enter(Account.Find(import.Origin.Account));
    }

    private static void Import(IImport import, bool isRevert)
    {
        EnterOrigin(import);
        if (isRevert)
            RunAll(Undo(import.Prepare()).Concat(Apply(import.Recover())));
        else
            ApplyInOrder(import.Prepare());
    }

    private static HostPlan PlanExport(Hook hook, Func<Hook, IExport> export)
    {
        ExportedRelease.Enter(hook);
        Finding[] packages = ReleasePackages.Observe(hook).Check().Require();
        HostPlan plan = InPlaceExport.Plan(export(hook), hook);
        IExport planned = export(After(plan, hook));
        Step[] steps = [.. planned.Prepare(), .. planned.Adopt(), .. planned.Finish()];
        return InPlaceExport
            .Advise(plan, hook, steps)
            .With([.. packages, .. steps.SelectMany(step => step.Check()), .. Describe(steps)]);
    }

    private static void Export(IExport export, Step marker, string phase)
    {
        if (phase == "prepare-export")
            ApplyInOrder(export.Prepare().Prepend(marker));
        else if (phase == "adopt")
            ApplyInOrder(export.Adopt());
        else if (phase == "finish-export")
            RunAll(Apply(export.Finish()).Append(marker.Undo));
        else if (ExportedRelease.IsUnfinished)
        {
            RunAll(Undo(export.Prepare().Concat(export.Adopt())));
            marker.Undo();
        }
    }

    private static void ApplyInOrder(IEnumerable<Step> steps)
    {
        foreach (Step step in steps)
            step.Apply();
    }

    private static IEnumerable<Action> Apply(IEnumerable<Step> steps) => steps.Select<Step, Action>(step => step.Apply);

    private static IEnumerable<Action> Undo(IEnumerable<Step> steps) => steps.Reverse().Select<Step, Action>(step => step.Undo);

    private static IEnumerable<Finding> Describe(Step[] steps) =>
        steps.Select(step => step.Description).OfType<string>().Select(Finding.Note);

    // The variables that the daemon gives to the later phases.
    private static Hook After(HostPlan plan, Hook hook) =>
        (plan.Variables ?? new Dictionary<string, string>()).Aggregate(hook.With("VM_UNIT", plan.Unit ?? ""), (later, variable) =>
            later.With(variable.Key, variable.Value)
        );

    private static void Print(Hook hook, HostPlan plan)
    {
        hook.Consent.Judge(plan.Findings).Require();
        Console.WriteLine(JsonSerializer.Serialize(plan, PlanJson.Default.HostPlan));
    }
}

// ContractsJson would link the whole control API into this program.
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UseStringEnumConverter = true,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(HostPlan))]
[JsonSerializable(typeof(DatabaseUpgradePlan))]
public sealed partial class PlanJson : JsonSerializerContext;
