using System.Management.Automation;
using VersionManager.Contracts;
using VersionManager.Fleet.Releases;

namespace VersionManager.Cmdlets;

// Messages quote file names, images and remote programs. These methods hide Cmdlet's, which are not virtual, so that every cmdlet
// escapes control characters without having to remember it.
public abstract partial class VmCmdlet
{
    private readonly HashSet<string> _checkedCommands = [];

    internal new void WriteWarning(string text)
    {
        if (StoppedConsole is { } console)
            console.WriteWarningLine(TerminalText.Escape(text));
        else
            base.WriteWarning(TerminalText.Escape(text));
    }

    internal new void WriteVerbose(string text) => base.WriteVerbose(TerminalText.Escape(text));

    internal new void WriteError(ErrorRecord error) => base.WriteError(Intercept(Escaped(error)));

    internal new void ThrowTerminatingError(ErrorRecord error) => base.ThrowTerminatingError(Intercept(Escaped(error)));

    internal new bool ShouldProcess(string target, string action)
    {
        WarnOfConvertedText();
        return Ask(() => base.ShouldProcess(TerminalText.Escape(target), TerminalText.Escape(action)));
    }

    internal new bool ShouldProcess(string description, string question, string caption) =>
        Ask(() => base.ShouldProcess(description, question, caption));

    internal new bool ShouldContinue(string question, string caption) => Ask(() => base.ShouldContinue(question, caption));

    internal new void WriteObject(object item)
    {
        OutputText.Prepare(item);
        base.WriteObject(item);
    }

    internal new void WriteObject(object items, bool enumerateCollection)
    {
        foreach (object item in enumerateCollection ? (System.Collections.IEnumerable)items : new[] { items })
            WriteObject(item);
    }

    internal new void WriteProgress(ProgressRecord progress)
    {
        progress.Activity = TerminalText.EscapeLine(progress.Activity);
        progress.StatusDescription = TerminalText.EscapeLine(progress.StatusDescription);
        base.WriteProgress(progress);
    }

    /// <summary>Shows a line, as <c>Write-Host</c> does.</summary>
    internal void WriteHost(string text)
    {
        if (StoppedConsole is { } console)
            console.WriteLine(TerminalText.Escape(text));
        else
            WriteInformation(new HostInformationMessage { Message = TerminalText.Escape(text) }, ["PSHOST"]);
    }

    /// <summary>Warns, once, of each argument whose text may differ from what was typed.</summary>
    private protected void WarnOfConvertedText()
    {
        foreach (
            string warning in MyInvocation.BoundParameters.Values.SelectMany(TextTransformationAttribute.TakeWarnings).Distinct()
        )
            WriteWarning(warning);
    }

    /// <summary>Warns, once, of a command for a guest that is a single string with spaces.</summary>
    private protected void WarnOfCommandLine(string parameter, string[]? command)
    {
        if (command is [{ } program] && CommandChecks.SplitHint(program) is { } hint && _checkedCommands.Add(parameter))
            WriteWarning($"-{parameter}: {hint}");
    }

    /// <summary>Ends the cmdlet because of a bad argument.</summary>
    internal void RefuseArgument(string message, string id, ErrorCategory category, object? target) =>
        ThrowTerminatingError(new(new PSArgumentException(message), id, category, target));

    /// <summary>Reads the files that an argument names, and ends the cmdlet if that fails.</summary>
    private protected T? LoadArgument<T>(string[]? paths, Func<IEnumerable<string>, T> load, string id, ErrorCategory category)
        where T : class
    {
        try
        {
            return paths is null ? null : load(paths.Select(SessionState.Path.GetUnresolvedProviderPathFromPSPath));
        }
        catch (Exception error) when (error is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            ThrowTerminatingError(new(error, id, category, paths));
            throw;
        }
    }

    /// <summary>Prepares an installation, and ends the cmdlet if an argument is invalid.</summary>
    private protected T PrepareInstall<T>(Func<T> prepare)
    {
        try
        {
            return prepare();
        }
        catch (Fleet.Install.InstallArgumentException error)
        {
            ThrowTerminatingError(ErrorRecords.Of(error, null));
            throw;
        }
    }

    /// <summary>Sees each error before it is written, and may throw instead.</summary>
    private protected virtual ErrorRecord Intercept(ErrorRecord error) => error;

    private protected static ErrorRecord Escaped(ErrorRecord error)
    {
        string message = error.ToString();
        string visible = TerminalText.Escape(message);
        if (visible != message)
            error.ErrorDetails = new ErrorDetails(visible);
        return error;
    }

    private bool Ask(Func<bool> prompt)
    {
        try
        {
            return prompt();
        }
        // pwsh's console fails so with -NonInteractive, and at the end of its input.
        catch (Exception error)
            when (error is PSInvalidOperationException || (error is NullReferenceException && Console.IsInputRedirected))
        {
            string option = GetType().GetProperty("Force") is null ? "-Confirm:$false" : "-Force";
            string message = $"The confirmation got no answer, because this shell cannot read one. In a script, add {option}.";
            RefuseArgument(message, nameof(Contracts.Control.ProblemCode.InvalidRequest), ErrorCategory.InvalidOperation, null);
            throw;
        }
    }
}
