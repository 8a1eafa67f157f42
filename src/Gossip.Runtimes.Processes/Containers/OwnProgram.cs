using System.Reflection;

namespace Gossip.Runtimes.Processes.Containers;

/// <summary>
/// Lets a pod run <c>gossip</c> however the node was installed. The node's directory leads a pod's PATH, but a dotnet tool has no
/// executable there, and a single-file executable may have another name.
/// </summary>
static class OwnProgram
{
    const string Name = "gossip";

    static readonly string[] Words = Find();

    /// <summary>The command, with a leading <c>gossip</c> replaced by what starts the node's own program.</summary>
    public static IEnumerable<string> Resolve(IEnumerable<string> command) =>
        command.First() == Name ? Words.Concat(command.Skip(1)) : command;

    static string[] Find()
    {
        var directory = AppContext.BaseDirectory;
        if (Assembly.GetEntryAssembly()?.GetName().Name != Name || File.Exists(Path.Combine(directory, Name))) return [Name];
        var library = Path.Combine(directory, $"{Name}.dll");
        if (!File.Exists(library)) return [Environment.ProcessPath ?? Name];
        // Not the tool's shim, which an isolated pod may not see. The runtime is in DOTNET_ROOT/shared/Microsoft.NETCore.App/VERSION.
        var runtime = System.Runtime.InteropServices.RuntimeEnvironment.GetRuntimeDirectory();
        return [Path.GetFullPath(Path.Combine(runtime, "..", "..", "..", "dotnet")), library];
    }
}
