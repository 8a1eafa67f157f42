using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Nodes;

/// <summary>Has a seed join this node's cluster, if it has founded one of its own that nobody has used.</summary>
sealed record InviteSeed(NodeAddress Seed) : DisklessRequest;

sealed record SeedInvited : Reply;

/// <summary>Connects the <see cref="ClusterGate"/> to the stored cluster id, and screens the envelopes of strangers with it.</summary>
sealed class ClusterIdentity(NodeTimings timings, Swim members, Catalog objects, VoterBook voters, OwnRecords own) : INodePart
{
    const string SeedKey = "reached-seed";

    readonly ClusterGate gate = members.Gate;
    ulong storedSeed = own.Number(SeedKey);
    Instant exchangeAt;

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.Greeting];

    public ReadOnlySpan<Type> Questions => new[] { typeof(InviteSeed) };

    /// <summary>Runs before membership starts, whose first messages carry the id.</summary>
    public void Start(Turn turn)
    {
        gate.ReachedSeed = storedSeed;
        gate.HasObjects = () => objects.All.Any(IsOfUser);
        OnSettled(turn);
    }

    public void OnSettled(Turn turn)
    {
        if (voters.List is { } list) gate.Cluster = list.Cluster;
        if (gate.ReachedSeed == storedSeed) return;
        storedSeed = gate.ReachedSeed;
        own.KeepNumber(SeedKey, storedSeed, turn);
    }

    /// <summary>A greeting has done its work in <see cref="Screen"/>.</summary>
    public void OnMessage(in Message message, Turn turn) => Codec.Read<Greeting>(message.Body);

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        members.Reunion.Exchange(((InviteSeed)question).Seed, asks: true, turn, SyncReason.Invite);
        turn.Reply(id, new SeedInvited());
    }

    /// <summary>A provisional object does not count, because it replaces none of the other cluster.</summary>
    static bool IsOfUser(CatalogObject stored) => !stored.Birth.IsProvisional
        && ObjectKinds.RoleOf(stored.Name) is not (KindRole.Voters or KindRole.PodRange or KindRole.ClusterRanges or KindRole.NodeSettings);

    public void CheckHealth(List<HealthProblem> problems, Now now) => gate.CheckHealth(problems, now);

    /// <summary>Whether an envelope may be read. From a stranger, that is one with which it joins.</summary>
    public bool Screen(ReadOnlyMemory<byte> messages, NodeId sender, ulong boot, NodeAddress from, Turn turn)
    {
        if (gate.IsMember(sender, boot, from)) return true;
        try
        {
            while (Envelope.TryNext(ref messages, out var kind, out var body, out _))
            {
                // These two travel without other messages.
                if (kind is MessageKind.MemberSync or MessageKind.NameQuery) return true;
                if (kind == MessageKind.Greeting) return gate.Accepts(Codec.Read<Greeting>(body), sender);
                // A node that lost its disk must hear of its cluster before it founds another, so not only probes count.
                if (kind == MessageKind.Ping && Codec.Read<Ping>(body) is var ping && ping.Target == members.Self)
                    CompareLists(ping.Origin, turn);
                else if (members.Live.Length <= 1 && kind is MessageKind.TableHash or MessageKind.Member or MessageKind.LeaseAsk)
                    CompareLists(from, turn);
            }
        }
        catch (Exception malformed) when (Codec.IsMalformed(malformed))
        {
            turn.Rejected(from, Reject.Malformed);
        }
        return false;
    }

    /// <summary>The stranger takes this node for a member. Their lists show whether it is right, as after a lost disk.</summary>
    void CompareLists(NodeAddress stranger, Turn turn)
    {
        if (turn.Monotonic < exchangeAt) return;
        exchangeAt = turn.Monotonic + (members.Live.Length <= 1 ? timings.GossipInterval : timings.DeadRetry);
        members.Reunion.Exchange(stranger, asks: true, turn);
    }
}
