using System.Management.Automation;
using System.Management.Automation.Runspaces;
using System.Reflection;

namespace VersionManager.Cmdlets;

/// <summary>Runs another cmdlet of the module, on the pipeline thread. The caller has asked for confirmation.</summary>
internal static class NestedCommand
{
    /// <summary>Returns the output, and passes on warnings. A terminating error ends the caller.</summary>
    /// <param name="caller">The running cmdlet.</param>
    /// <param name="arguments">The parameters.</param>
    /// <param name="errors">Collects the other errors. Without it, they end the caller too.</param>
    public static object[] Run<T>(VmCmdlet caller, Dictionary<string, object> arguments, List<ErrorRecord>? errors = null)
        where T : VmCmdlet
    {
        CmdletAttribute cmdlet = typeof(T).GetCustomAttribute<CmdletAttribute>()!;
        using var shell = PowerShell.Create(RunspaceMode.CurrentRunspace);
        shell.AddCommand(new CmdletInfo($"{cmdlet.VerbName}-{cmdlet.NounName}", typeof(T))).AddParameters(arguments);
        shell.AddParameter("ErrorAction", ActionPreference.Continue).AddParameter("WarningAction", ActionPreference.Continue);
        if (cmdlet.SupportsShouldProcess)
            shell.AddParameter("WhatIf", false).AddParameter("Confirm", false);
        shell.Commands.Commands[0].MergeMyResults(PipelineResultTypes.Warning, PipelineResultTypes.Output);
        object[] output = [];
        try
        {
            output = [.. shell.Invoke().Select(item => item.BaseObject)];
        }
        catch (RuntimeException error) when (error is not PipelineStoppedException)
        {
            caller.ThrowTerminatingError(error.ErrorRecord);
        }
        if (caller.Stopping || shell.InvocationStateInfo.State != PSInvocationState.Completed)
            throw new PipelineStoppedException();
        foreach (WarningRecord warning in output.OfType<WarningRecord>())
            caller.WriteWarning(warning.Message);
        if (errors is null && shell.Streams.Error.Count > 0)
        {
            foreach (ErrorRecord further in shell.Streams.Error.Skip(1))
                caller.WriteWarning(further.ToString());
            caller.ThrowTerminatingError(shell.Streams.Error[0]);
        }
        errors?.AddRange(shell.Streams.Error);
        return [.. output.Where(item => item is not WarningRecord)];
    }
}
