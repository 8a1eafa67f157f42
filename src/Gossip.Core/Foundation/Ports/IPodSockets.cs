using Gossip.Core.Primitives;

namespace Gossip.Core.Ports;

/// <summary>A runtime whose pods' sockets the node can list, so that it needs no connection to see whether one listens.</summary>
interface IPodSockets
{
    /// <summary>A process of this machine that is in the pod's network namespace; null if there is none.</summary>
    Task<int?> FindNetworkProcessAsync(PodRun pod, CancellationToken cancel);
}

/// <summary>Another program or node of the machine has a free port of this launch. The runtime has not been told of the pod.</summary>
sealed record PortsTaken(PreparePod Command) : PodReport;
