using System.Net;
using Gossip.Core.Ports;
using Gossip.Core.Templates;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Processes;
using Gossip.Runtimes.Processes.Network;

namespace Gossip;

/// <summary>Declares processes in a host app's code.</summary>
public static class GossipProcesses
{
    /// <summary>
    /// Keeps replicas of a program running, on any nodes with the process runtime, and adds that runtime to this host. It is deployed,
    /// scaled and removed like a workload. The program must be installed on each of those nodes.
    /// </summary>
    /// <param name="name">A DNS label. Processes share their names with workloads.</param>
    /// <param name="command">The program and its arguments. No shell is involved.</param>
    public static GossipOptions AddProcess(
        this GossipOptions gossip, string name, string[] command, int copies = 1, Action<ContainerOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(command);
        var options = new ContainerOptions().WithCommand(command);
        configure?.Invoke(options);
        return gossip.AddOnRuntime(name, copies, image: null, options, RuntimeNames.Process, ProcessRuntime.OnThisMachine());
    }
}

/// <summary>Runs pods as processes of this machine. See docs/reference/runtimes.md.</summary>
public static class ProcessRuntime
{
    /// <summary>
    /// For <c>GossipOptions.Runtimes</c>: runs pods of class <c>process</c> on the node's own machine. Where that cannot be, the node's
    /// log and its <c>ProcessIsolation</c> condition say why, and the node does without.
    /// </summary>
    public static Func<RuntimeFacts, IPodRuntime?> OnThisMachine(ProcessIsolation isolation = ProcessIsolation.Auto) => facts =>
        ProcessPodRuntime.TryCreate(new ProcessRuntimeOptions(Path.Combine(facts.Folder, "pods"), facts.Node, facts.Note)
        {
            Isolation = isolation,
            HostAddress = IPAddress.Parse(facts.Address.Host).ToString(),
            Hidden = facts.Hidden,
            Policy = PodPolicy.Of(facts),
            SetCondition = facts.SetCondition,
            Addresses = PodAddresses.Of(facts),
        });
}
