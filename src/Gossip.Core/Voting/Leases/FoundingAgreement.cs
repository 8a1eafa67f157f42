using System.Collections.Immutable;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;
using Gossip.Core.Upgrades;
using Gossip.Core.Wire;

namespace Gossip.Core.Leases;

/// <summary>
/// Lets nodes that all have seeds agree that no voter list exists. A node consents once it has met most of the hosts that its seeds
/// name, and the first on the ring founds when every member has. One node's view is not enough: its seed may be waiting for another.
/// </summary>
/// <remarks>Inputs and outputs: <see cref="FoundingConsent"/>.</remarks>
sealed class FoundingAgreement(NodeTimings timings, IMemberList members, ClusterGate gate, Outbox outbox)
{
    readonly Dictionary<NodeId, (ulong Members, Instant Until)> consents = []; // looked up only
    (NodeId Founder, Instant Until) promise;
    Instant sendAt;

    /// <summary>Survives the loss of one datagram.</summary>
    TimeSpan ConsentLasts => 3 * timings.ProbeInterval;

    /// <summary>
    /// Whether this node and the seeds that it has met are a majority of this node and all its seeds. Two such groups of one list
    /// share a host. A seed that stands for several hosts may list them late, so it counts only when all of them are members.
    /// </summary>
    /// <param name="seeds">The addresses of each seed; none for a seed that does not resolve.</param>
    public bool HasMetSeeds(ImmutableArray<ImmutableArray<NodeAddress>> seeds)
    {
        var hosts = new HashSet<NodeId> { members.Self };
        var missing = 0;
        foreach (var addresses in seeds)
        {
            var found = addresses.Select(gate.LiveAtSeed).ToArray();
            var isMet = found.Length > 0 && !found.Contains(null);
            if (isMet) hosts.UnionWith(found.Select(member => member!.Id));
            else missing += Math.Max(1, addresses.Count(address => gate.LiveAtSeed(address)?.Id != members.Self));
        }
        return hosts.Count > missing;
    }

    public void OnConsent(in Message message, Instant now) =>
        consents[message.Sender] = (Codec.Read<FoundingConsent>(message.Body).Members, now + ConsentLasts);

    /// <summary>Gives this node's consent. It holds for one founder at a time, so two groups that share a node cannot both found.</summary>
    /// <param name="regular">The live members that may vote, in the order of the ring.</param>
    /// <returns>Whether this node is the founder, and all others have consented.</returns>
    public bool Consent(Member[] regular, Turn turn)
    {
        var now = turn.Monotonic;
        var founder = regular[0];
        if (founder.Id != promise.Founder && now < promise.Until) return false;
        var hash = regular.Aggregate(0UL, (sum, member) => sum + StableHash.Mix(member.Id.Value, member.Incarnation.Boot));
        if (founder.Id == members.Self) return regular.Skip(1).All(member => HasConsented(member.Id, hash, now));
        if (now < sendAt || !Gates.ReadsFoundingConsent(founder.Release)) return false;
        sendAt = now + timings.ProbeInterval;

        // The promise outlasts the consent, also if the message is slow.
        promise = (founder.Id, now + (2 * ConsentLasts));
        outbox.Send(founder.Address, new FoundingConsent(hash), turn);
        return false;
    }

    bool HasConsented(NodeId node, ulong hash, Instant now) =>
        consents.TryGetValue(node, out var consent) && consent.Members == hash && now < consent.Until;
}
