namespace VersionManager.Fleet;

/// <summary>Where a workflow reports to the operator. Any thread may call it, and no method blocks.</summary>
internal interface IWorkOutput
{
    void Write(object item);

    /// <summary>Reports an error that does not end the command.</summary>
    void WriteError(Exception error, object? target);

    void WriteWarning(string text);

    /// <summary>Shows a line that is not output.</summary>
    void WriteHost(string text);

    void WriteVerbose(string text);

    /// <summary>Shows what an item, such as a node, is doing, and its progress from 0 to 1 if that is known.</summary>
    void Progress(string item, string status, double? fraction = null);

    /// <summary>Removes an item from the progress display.</summary>
    void Done(string item);
}

/// <summary>Runs an operator's gate script. Returns why it failed, or null.</summary>
internal delegate Task<string?> GateScript(GateContext context, CancellationToken cancellation);
