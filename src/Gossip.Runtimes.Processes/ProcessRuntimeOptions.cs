using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Processes.Isolation;
using Gossip.Runtimes.Processes.Logs;
using Gossip.Runtimes.Processes.Network;

namespace Gossip.Runtimes.Processes;

/// <summary>How a node runs process pods.</summary>
/// <param name="Folder">Where pods are kept, one folder each; with the same folder, the next life of the node adopts them.</param>
/// <param name="Node">Decides from which part of a range the pods have their addresses.</param>
/// <param name="Note">Takes what a person watching the node would want to read.</param>
/// <param name="LogLimit">Bytes of a container's log that are kept, at most and about.</param>
sealed record ProcessRuntimeOptions(
    string Folder, NodeId Node, Action<NodeNote>? Note = null, long LogLimit = ContainerLog.DefaultLimit)
{
    /// <summary>How far pods are isolated from the machine and from each other.</summary>
    public ProcessIsolation Isolation { get; init; }

    /// <summary>The machine's address, for pods that ask for its network.</summary>
    public string HostAddress { get; init; } = "127.0.0.1";

    /// <summary>Files and folders that isolated pods do not see, beside <see cref="Folder"/>: the node's data, its key.</summary>
    public ImmutableArray<string> Hidden { get; init; } = [];

    /// <summary>The path of runc; null if it is not installed.</summary>
    internal string? Runc { get; init; } = IsolationTools.Runc;

    /// <summary>Takes the path of runc, and runs a container of the runtime's kind.</summary>
    internal Func<string?, IsolationSupport> SelfTest { get; init; } = IsolationTools.SupportOf;

    internal PodPolicy Policy { get; init; } = PodPolicy.Default;

    internal Action<NodeCondition>? SetCondition { get; init; }

    /// <summary>Whether TCP host ports are on all addresses, as an engine has them.</summary>
    internal bool PublishesEverywhere { get; init; }

    /// <summary>For isolated pods, if another runtime of the node uses the same range.</summary>
    internal PodAddresses? Addresses { get; init; }
}
