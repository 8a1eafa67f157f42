using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using Gossip.Core.Primitives;
using Gossip.Runtimes.Processes.Containers;

namespace Gossip.Runtimes.Processes.Isolation;

/// <summary>runc, and the programs of util-linux and iproute2 beside it, and whether they can here.</summary>
static class IsolationTools
{
    static readonly Lazy<IsolationSupport> machine = new(() => Check(Runc, TestContainer.OfProcess));

    public static string? Unshare { get; } = InstalledPrograms.Find("unshare");
    public static string? Runc { get; } = InstalledPrograms.Find("runc");

    /// <summary>Runs a test container, once per process.</summary>
    public static IsolationSupport Support => machine.Value;

    /// <summary>Whether a node must isolate its process pods or run none. Root with runc never falls back to plain pods.</summary>
    public static bool IsRequired(ProcessIsolation isolation, string? runc) => isolation == ProcessIsolation.Namespaces
        || (isolation != ProcessIsolation.None && Environment.IsPrivilegedProcess && runc is not null);

    /// <summary>The node's control groups; null where there are none, or none that this user may have.</summary>
    public static CgroupTree? FindGroups(string folder) => OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess
        ? CgroupTree.Find(File.ReadAllText("/proc/self/mounts"), StableHash.Of(folder).ToString("x16", CultureInfo.InvariantCulture))
        : null;

    /// <summary>Like <see cref="Support"/>, for any runc.</summary>
    public static IsolationSupport SupportOf(string? runc) => runc == Runc ? Support : Check(runc, TestContainer.OfProcess);

    /// <summary>Looks for the programs that every isolated pod needs, and then runs the container.</summary>
    public static IsolationSupport Check(string? runc, TestContainer container)
    {
        if (ContainerShell.Obstacle() is { } obstacle) return IsolationSupport.Failed(obstacle);
        if (!Environment.IsPrivilegedProcess) return IsolationSupport.Failed("isolating pods needs root");
        if (runc is null) return IsolationSupport.Failed("isolating pods needs `runc`; install runc, and restart the node");
        foreach (var (name, package) in (ReadOnlySpan<(string, string)>)[
            ("unshare", "util-linux"), ("ip", "iproute2"), ("head", "coreutils")])
            if (InstalledPrograms.Find(name) is null)
                return IsolationSupport.Failed($"isolating pods needs `{name}`; install {package}, and restart the node");
        return container.Run(runc);
    }

    /// <param name="timeout">By default two minutes.</param>
    /// <returns>What went wrong; empty if nothing did.</returns>
    public static async Task<string> RunAsync(IReadOnlyList<string> command, string input, TimeSpan? timeout = null)
    {
        var start = new ProcessStartInfo(command[0], command.Skip(1));
        // runc acts on the variables that systemd sets for the node, such as NOTIFY_SOCKET.
        start.Environment.Clear();
        start.Environment["PATH"] = InstalledPrograms.SearchPath;
        try
        {
            return (await ProgramRunner.RunAsync(start, timeout ?? TimeSpan.FromMinutes(2), input).ConfigureAwait(false)).Problem;
        }
        catch (Exception error) when (error is IOException or Win32Exception)
        {
            return error.Message;
        }
    }
}
