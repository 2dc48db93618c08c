using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime;

namespace VersionManager.Kernel.Native;

/// <summary>What differs in a quick build of the daemon, which has the .NET runtime and its JIT compiler in its file.</summary>
internal static class ManagedBuild
{
    /// <summary>Whether this process is managed, and not compiled by Native AOT.</summary>
    public static bool IsRunning => JitInfo.GetCompiledMethodCount() > 0;

    /// <summary>Loads every assembly that this one uses. The runtime reads each at its first use from the program's path, which a
    /// launcher cannot reach after it has entered a guest's root.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "A managed build is not trimmed.")]
    public static void LoadAssemblies()
    {
        if (!IsRunning)
            return;
        foreach (AssemblyName name in typeof(ManagedBuild).Assembly.GetReferencedAssemblies())
            Assembly.Load(name);
    }
}
