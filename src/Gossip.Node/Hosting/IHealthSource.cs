using Gossip.Core.Ports;

namespace Gossip.Node;

/// <summary>A service of another package, whose problems count as the node's. It must not depend on the node.</summary>
interface IHealthSource
{
    /// <summary>Null while all is well. The event loop calls this, so it must not wait.</summary>
    HealthProblem? Check(TimeProvider time);
}
