using System.Text.Json;
using VersionManager.Compose.Plans;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;

namespace VersionManager.Compose.Driving;

/// <summary>An <see cref="Agents.Agent"/> in its container, which exits when this is disposed.</summary>
/// <param name="container">The <c>docker run</c> that starts it.</param>
/// <param name="variables">Gives the variables of the recipe's hooks.</param>
/// <param name="relay">Gets the lines of their output.</param>
internal sealed class AgentProcess(Tool container, Func<Journal, Dictionary<string, string>> variables, Action<string> relay)
    : IDisposable
{
    private readonly RunningTool _running = container.Start();

    public bool HasExited => _running.HasExited;

    /// <exception cref="HookException">The command has failed.</exception>
    /// <exception cref="OperationCanceledException">The agent was stopped for the token.</exception>
    public AgentResponse Call(
        AgentCommand command,
        Journal? journal = null,
        Action<ContainerAction>? act = null,
        CancellationToken stop = default
    )
    {
        var request = new AgentRequest(command, Guid.NewGuid().ToString("N"), journal, journal is null ? [] : variables(journal));
        using CancellationTokenRegistration registration = stop.Register(_running.Kill);
        stop.ThrowIfCancellationRequested();
        _running.Write(JsonSerializer.Serialize(request, ComposeJson.Default.AgentRequest) + "\n");
        while (_running.Output.ReadLine() is string line)
        {
            if (!line.StartsWith(request.Marker, StringComparison.Ordinal))
            {
                relay(RawText.Decode(line));
                continue;
            }
            AgentResponse response = JsonSerializer.Deserialize(
                line[request.Marker.Length..],
                ComposeJson.Default.AgentResponse
            )!;
            if (response.Needs is not { } action)
                return response.Error is null ? response : throw new HookException(response.Error);
            if (act is null)
                throw new HookException($"A container of the upgrade has asked for {action} outside a copy.");
            act(action);
            stop.ThrowIfCancellationRequested();
            _running.Write("\n");
        }
        stop.ThrowIfCancellationRequested();
        _running.Wait();
        throw new HookException("A container of the upgrade was stopped.");
    }

    public void Dispose() => _running.Dispose();
}
