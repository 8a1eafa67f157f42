using Gossip.Simulation.Network;

namespace Gossip.Bench.Convergence;

/// <summary>What the scenarios do to a cluster and see of it. Gossip and the baseline run on the same clock and network.</summary>
interface ISimulatedCluster
{
    /// <summary>Bytes of the value of each write.</summary>
    const int ValueBytes = 300;

    SimNetwork Network { get; }
    TimeSpan Elapsed { get; }

    /// <summary>Bytes that encryption adds to each message.</summary>
    int SealOverhead { get; }

    void RunFor(TimeSpan time);
    void After(TimeSpan after, Action what);

    /// <summary>The machine is gone, and refuses no connection.</summary>
    void LosePower(int node);

    void Cut(Range side);
    void Write(int node, int key);
    void CreatePods(int node, int count);

    /// <summary>Members that the node takes for alive or suspect, itself included.</summary>
    int MembersOn(int node);

    int WritesOn(int node);

    /// <summary>Pods of which the node knows where they run.</summary>
    int PlacementsOn(int node);
}
