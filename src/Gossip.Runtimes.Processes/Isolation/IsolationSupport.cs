using System.Collections.Immutable;

namespace Gossip.Runtimes.Processes.Isolation;

/// <summary>Whether this machine can isolate process pods. See <see cref="IsolationTools.Support"/>.</summary>
/// <param name="Problem">The cause and the remedy; null when a test container ran.</param>
/// <param name="MissingControllers">Of <c>cpu</c>, <c>memory</c> and <c>pids</c>, those whose limits cannot be enforced.</param>
sealed record IsolationSupport(string? Problem, ImmutableArray<string> MissingControllers)
{
    public const string OptOut = "To run process pods as plain processes of the node's user, start the node with "
        + "--process-isolation none (in a host app: ProcessIsolation.None)";

    /// <summary>The remedy in whole sentences, if <see cref="Problem"/> has none and one is known.</summary>
    public string? Fix { get; init; }

    /// <summary>The node sees only its container's cgroup, which has the controllers that the machine passes on to it.</summary>
    public bool IsInContainer { get; init; }

    /// <summary>What the operator of a node with process pods can do about <see cref="Problem"/>, without a final period.</summary>
    public string Advice => Fix is null ? OptOut : $"{Fix} {OptOut}";

    /// <summary>Which limits are not enforced, and the remedy; null when all are.</summary>
    public string? LimitsProblem => MissingControllers.IsEmpty ? null
        : $"{string.Join(", ", MissingControllers)} limits of process pods are not enforced, because " + (IsInContainer
            ? "the node's container has no such cgroup controller. On its machine, delegate the controller to the container "
                + $"(systemd's Delegate=). If the machine lacks it too: {KernelFix}"
            : $"the kernel has no such cgroup controller enabled. {KernelFix}");

    string KernelFix => MissingControllers.Contains("memory")
        ? "Add cgroup_enable=memory to the kernel command line (/boot/firmware/cmdline.txt on Raspberry Pi OS), and reboot"
        : "Use a kernel with CONFIG_CFS_BANDWIDTH and CONFIG_CGROUP_PIDS, and without cgroup_disable on its command line";

    public static IsolationSupport Failed(string problem) => new(problem, []);
}
