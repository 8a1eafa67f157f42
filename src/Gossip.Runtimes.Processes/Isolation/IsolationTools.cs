using System.Globalization;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Processes.Containers;
using Gossip.Runtimes.Volumes;

namespace Gossip.Runtimes.Processes.Isolation;

/// <summary>runc, and the programs of util-linux and iproute2 beside it, and whether they can here.</summary>
static class IsolationTools
{
    public static readonly string SearchPath = ContainerShell.SystemPath + ":/usr/sbin:/sbin";

    static readonly Lazy<string?> machine = new(Try);

    public static string? Unshare { get; } = Find("unshare");
    public static string? Runc { get; } = Find("runc");

    static string? Find(string name) => Executable.TryFind(name, SearchPath, "/");

    /// <summary>Why pods cannot be isolated on this machine, and what to do about it; null when they can.</summary>
    /// <param name="folder">Where pods are kept.</param>
    public static string? Obstacle(string folder) => folder.AsSpan().ContainsAny(":,\\\"")
        ? $"isolating pods needs a directory without `:`, `,`, `\\` and quotes in its path; {folder} contains one"
        : machine.Value;

    /// <summary>The node's control groups; null where there are none, or none that this user may have.</summary>
    public static CgroupTree? FindGroups(string folder) => OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess
        ? CgroupTree.Find(File.ReadAllText("/proc/self/mounts"), StableHash.Of(folder).ToString("x16", CultureInfo.InvariantCulture), out _)
        : null;

    static string? Try()
    {
        if (!Environment.IsPrivilegedProcess) return "isolating pods needs root";
        foreach (var (name, package) in (ReadOnlySpan<(string, string)>)[
            ("runc", "runc"), ("unshare", "util-linux"), ("ip", "iproute2"), ("head", "coreutils")])
            if (Find(name) is null) return $"isolating pods needs `{name}`; install {package}";
        if (CgroupTree.Find(File.ReadAllText("/proc/self/mounts"), "trial", out var why) is null)
            return $"isolating pods needs control groups: {why}";
        var problem = TryContainer();
        return problem.Length == 0 ? null : $"this machine does not let the node isolate pods: {problem}";
    }

    /// <summary>Runs a container with all that every container needs of the kernel.</summary>
    /// <returns>What went wrong; empty when nothing did.</returns>
    static string TryContainer()
    {
        // Not in the system's temporary folder: a node that is killed meanwhile must leave nothing there.
        var folder = new ContainerFolder($"/run/gossip-trial-{Guid.NewGuid():N}");
        var groups = FindGroups(folder.Path)!;
        try
        {
            OwnerOnly.CreateFolder(folder.Path);
            var memory = new PodMemory(new PodFolder(folder.Path));
            memory.Mount();
            var mounts = new JsonArray(memory.NewLayer("trial").AsRoot(), ContainerConfig.Mount("proc", "/proc", "proc", "nosuid"));
            var spec = new ContainerSpec("trial", "", [], [], [], "", [], Resources.Zero, Resources.Zero);
            string[] first = [ContainerShell.ShellPath, "-c", ":"];
            ContainerConfig.Write(
                folder, spec, volumes: null, first, new Dictionary<string, string>(), mounts, [], groups.Group("trial").Path);
            string[] words = [Runc!, "--root", memory.StateOf("trial"), "run", "--bundle", folder.Path, "trial"];
            return Tool.RunAsync(words, "").GetAwaiter().GetResult();
        }
        catch (Exception fault) when (fault is VolumeError or IOException or UnauthorizedAccessException)
        {
            return fault.Message;
        }
        finally
        {
            groups.Group("trial").Remove();
            groups.RemoveEmpty();
            MemoryMounts.UnmountBelow(folder.Path);
            if (Directory.Exists(folder.Path)) Directory.Delete(folder.Path, recursive: true);
        }
    }
}
