using Gossip.Core.Primitives;

namespace Gossip.Simulation.Network;

/// <summary>What the network knows of a machine, whichever protocol runs on it.</summary>
internal interface ISimHost
{
    int Index { get; }
    NodeAddress Address { get; }
    bool HasPower { get; }

    /// <summary>Its process runs.</summary>
    bool IsUp { get; }

    /// <summary>Which life of the process this is.</summary>
    int Life { get; }
}
