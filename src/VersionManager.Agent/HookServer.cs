using System.Collections.Concurrent;
using System.Text.Json;
using VersionManager.Guests.Model;
using VersionManager.Guests.Protocol;

namespace VersionManager.Agent;

/// <summary>
/// A recipe's process that runs the hooks of one pause, one at a time. docs/internals/recipes.md has the protocol.
/// </summary>
internal sealed class HookServer : IDisposable
{
    private readonly Lock _lock = new();
    private readonly string _marker = Guid.NewGuid().ToString("N");
    private readonly BlockingCollection<byte[]> _requests = [];
    private readonly AgentProcesses _processes;
    private readonly CommandPipes _pipes;
    private readonly ChildProcess _process;
    private volatile OutputTail _output = new(_ => { });
    private volatile TaskCompletionSource _succeeded = new();
    private string[] _offers = [];
    private bool _isIdle;

    public HookServer(AgentProcesses processes, GuestCommand command)
    {
        _processes = processes;
        using (_pipes = new CommandPipes(Write, Read, Read))
        {
            try
            {
                _process = processes.Start([.. command.HookServer!, _marker], command.Environment, _pipes);
            }
            catch
            {
                Dispose();
                throw;
            }
        }
    }

    public ProcessTree Tree => _process.Tree;

    /// <summary>Waits until the process has connected, and has listed its hooks.</summary>
    public CommandResult WaitUntilReady(TimeSpan timeout)
    {
        CommandResult result = Collect(timeout);
        _offers = result.Output.Split('\n');
        Release();
        return result;
    }

    /// <summary>Starts a hook. Returns false if the hook needs its own process.</summary>
    public bool TryStart(GuestCommand command, OutputTail output)
    {
        string offer = $"{command.Environment.GetValueOrDefault("VM_PHASE")} {string.Join(' ', command.Arguments)}";
        lock (_lock)
        {
            if (!_isIdle || _requests.IsAddingCompleted || _process.Exit.IsCompleted || !_offers.Contains(offer))
                return false;
            (_isIdle, _output, _succeeded) = (false, output, new());
            Dictionary<string, string> variables = _processes.Variables(command.Environment);
            _requests.Add([
                .. JsonSerializer.SerializeToUtf8Bytes(variables, AgentJson.Default.DictionaryStringString),
                (byte)'\n',
            ]);
            return true;
        }
    }

    /// <summary>Waits for the result. After a failure or timeout, none of the server's processes is left.</summary>
    public CommandResult Collect(TimeSpan timeout)
    {
        bool isLate = Task.WaitAny([_succeeded.Task, _process.Exit], timeout) < 0;
        if (isLate || !_succeeded.Task.IsCompleted)
        {
            Dispose();
            Tree.Kill();
            _pipes.Drain(AgentProcesses.DrainTimeout);
        }
        return new CommandResult(_succeeded.Task.IsCompleted ? 0 : Math.Max(1, _process.Wait()), _output.ToString(), isLate);
    }

    /// <summary>Allows the next hook.</summary>
    public void Release()
    {
        lock (_lock)
            _isIdle = true;
    }

    /// <summary>Closes the process's input, so that it exits after the current hook.</summary>
    public void Dispose()
    {
        lock (_lock)
            _requests.CompleteAdding();
    }

    private void Write(Stream input)
    {
        try
        {
            foreach (byte[] request in _requests.GetConsumingEnumerable())
                input.Write(request);
        }
        catch (IOException)
        {
            // Collect reports the exit.
        }
    }

    private void Read(Stream output)
    {
        using var reader = new StreamReader(output);
        foreach (string line in OutputTail.Lines(reader))
        {
            if (line == _marker)
                _succeeded.TrySetResult();
            else
                _output.Add(line);
        }
    }
}
