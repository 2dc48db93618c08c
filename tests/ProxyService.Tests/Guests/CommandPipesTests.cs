using VersionManager.Agent;
using VersionManager.Kernel.Processes;

namespace VersionManager.ProxyService.Tests.Guests;

public sealed class CommandPipesTests
{
    [Fact]
    public void Drain_WithASlowReader_WaitsForAllOutput()
    {
        string? output = null;
        using var pipes = new CommandPipes(
            "",
            reader =>
            {
                Thread.Sleep(1500);
                output = reader.ReadToEnd();
            },
            _ => { }
        );
        using (var child = new FileStream(pipes.ChildEnds[1], FileAccess.Write))
            child.Write("verdict"u8);

        pipes.Drain(AgentProcesses.DrainTimeout);

        Assert.Equal("verdict", output);
    }

    [Fact]
    public void HasWriter_WhileTheOtherEndIsOpen_IsTrue()
    {
        var pipe = StandardPipe.Create();
        using (pipe.Reader)
        using (pipe.Writer)
            Assert.True(ProcessCalls.HasWriter(pipe.Reader));
    }
}
