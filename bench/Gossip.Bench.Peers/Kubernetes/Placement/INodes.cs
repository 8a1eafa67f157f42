namespace Gossip.Bench.Peers.Kubernetes.Placement;

/// <summary>The nodes of a placement, which is where the two systems differ.</summary>
interface INodes
{
    /// <summary>Called before the first request.</summary>
    Task StartAsync(CancellationToken stop);

    /// <summary>Until each Gossip node shows all pods with their nodes, or each kubelet has seen its own.</summary>
    Task UntilAllKnowAsync(CancellationToken cancel);

    /// <summary>Until the work that follows the placement is done, as far as the benchmark can tell without a request.</summary>
    Task UntilDoneAsync(CancellationToken cancel);

    /// <summary>Records what the nodes say about the run.</summary>
    /// <returns>How many pods they have together.</returns>
    Task<int> ReportAsync(Recorder record, CancellationToken cancel);
}
