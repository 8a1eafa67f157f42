using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Leases;

/// <summary>To a voter: renew all my long-held grants, if they are exactly those with this digest.</summary>
readonly record struct LeaseRenewal(ulong Number, uint List, ulong Digest) : IWireMessage<LeaseRenewal>
{
    public static MessageKind Kind => MessageKind.LeaseRenewal;

    /// <summary>A digest is the sum of these.</summary>
    public static ulong DigestOf(PodRun run) => StableHash.Mix(run.Pod.Hash(), run.Epoch.Value);

    public static void Write(ref MessagePackWriter writer, in LeaseRenewal message)
    {
        writer.WriteArrayHeader(3);
        writer.Write(message.Number);
        writer.Write(message.List);
        writer.Write(message.Digest);
    }

    public static LeaseRenewal Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, 3, nameof(LeaseRenewal));
        var renewal = new LeaseRenewal(reader.ReadUInt64(), reader.ReadUInt32(), reader.ReadUInt64());
        Codec.SkipRest(ref reader, fields - 3);
        return renewal;
    }
}

/// <summary>The voter has renewed them. It does not respond otherwise.</summary>
readonly record struct LeaseRenewed(ulong Number) : IWireMessage<LeaseRenewed>
{
    public static MessageKind Kind => MessageKind.LeaseRenewed;

    public static void Write(ref MessagePackWriter writer, in LeaseRenewed message)
    {
        writer.WriteArrayHeader(1);
        writer.Write(message.Number);
    }

    public static LeaseRenewed Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, 1, nameof(LeaseRenewed));
        var renewed = new LeaseRenewed(reader.ReadUInt64());
        Codec.SkipRest(ref reader, fields - 1);
        return renewed;
    }
}

/// <summary>
/// Renews everything that this node holds, locks and singleton pods alike, with one datagram to each voter. Where that finds no majority,
/// the leases become overdue, and their users renew them one by one.
/// </summary>
sealed class NodeLease(LeaseTerm term, VoterBook voters, IMemberList members, Outbox outbox) : INodePart
{
    sealed record Round(ulong Number, Instant Sent, VoterList List, Lease[] Leases, HashSet<NodeId> Renewed);

    /// <summary>A busy node gets its responses after it has asked again. Ignoring those would make it renew each lease by itself.</summary>
    const int MaxOpenRounds = 4;

    readonly LinkedList<Lease> leases = [];
    readonly List<Round> rounds = [];
    ulong numbers = outbox.StartId, timer;
    bool isArmed;

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.LeaseRenewed];

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.LeaseDue];

    public void Add(Lease lease, Turn turn)
    {
        lease.Shared ??= leases.AddLast(lease);
        if (!isArmed) Wake(term.RenewAfter, turn);
    }

    public void Remove(Lease lease)
    {
        if (lease.Shared is { } place) leases.Remove(place);
        lease.Shared = null;
    }

    public void OnTimer(NodeTimer due, Turn turn)
    {
        if (due.Epoch != timer) return;
        isArmed = false;
        Notify([.. leases], turn);
        if (leases.Count == 0) return;
        Wake(Timeouts.For(members.MaxRoundTrip((voters.List?.Ids ?? []).AsSpan()), term.RetryAfter), turn);
        if (voters.List is not { } list) return;
        var round = new Round(++numbers, turn.Monotonic, list, [.. leases], []);
        rounds.RemoveAll(one => one.Renewed.Count >= one.List.Majority);
        if (rounds.Count == MaxOpenRounds) rounds.RemoveAt(0);
        rounds.Add(round);

        var digest = 0UL;
        foreach (var lease in round.Leases)
        {
            lease.SharedRound ??= round.Number;
            digest += LeaseRenewal.DigestOf(lease.Run);
        }
        foreach (var id in list.Ids)
            if (members.Find(id) is { } voter)
                outbox.Send(voter.Address, new LeaseRenewal(round.Number, list.Version, digest), turn);
    }

    public void OnMessage(in Message message, Turn turn)
    {
        var number = Codec.Read<LeaseRenewed>(message.Body).Number;
        var round = rounds.Find(one => one.Number == number);
        if (round is null || !round.List.Has(message.Sender) || !round.Renewed.Add(message.Sender)) return;
        foreach (var lease in round.Leases)
            if (lease.SharedRound <= number) lease.Grant(message.Sender, round.Sent, round.List.Version);
        if (round.Renewed.Count != round.List.Majority) return;

        rounds.RemoveAll(one => one.Number < number);
        var next = round.Sent + term.RenewAfter;
        Wake(next > turn.Monotonic ? next - turn.Monotonic : TimeSpan.Zero, turn);
        Notify(round.Leases, turn);
    }

    static void Notify(Lease[] all, Turn turn)
    {
        foreach (var lease in all)
            if (lease.Shared is not null) lease.Review?.Invoke(turn);
    }

    void Wake(TimeSpan after, Turn turn)
    {
        isArmed = true;
        turn.Wake(new NodeTimer(NodeTimerKind.LeaseDue, Epoch: ++timer), after);
    }
}
