using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Workloads;

/// <summary>What the keeper of an object does for it. It is asked to look whenever something of the object may have changed.</summary>
interface IDuty
{
    /// <summary>Whether there is anything to do for objects of a kind.</summary>
    bool IsFor(ObjectKind kind);

    /// <summary>Does what is to be done by now.</summary>
    /// <returns>When to look again though nothing changes; null for never.</returns>
    Instant? Look(CatalogObject held, Turn turn);

    /// <summary>The object is gone, or somebody else's.</summary>
    void Forget(Uid uid) { }
}
