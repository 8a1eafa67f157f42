using System.Collections.Immutable;
using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Floating;

/// <param name="OverheardAt">When it last came by ARP; null if it came in a report.</param>
readonly record struct OtherClaim(NodeId Node, AddressClaim Claim, Instant? OverheardAt = null);

/// <summary>
/// Exchanges claims with the other members. A holder reports twice a second, because the failure detector takes several times as long to
/// declare a node dead as clients should wait for an address.
/// </summary>
sealed class AddressPeers(IMemberList members, Outbox outbox)
{
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>So many live members, likely holders and dead members get every report. The rest of a large cluster gets fewer.</summary>
    const int Watchers = 16, Slowdown = 8;

    /// <summary>With 10 % loss, five reports in a row are lost once in 14 hours.</summary>
    const int MissedReports = 5;

    /// <summary>Bounds what forged announcements can make this node store.</summary>
    const int MaxOverheard = 4 * FloatingPool.MaxAddresses;

    sealed record Heard(AddressReport Report, Instant At);

    readonly SortedDictionary<NodeId, Heard> reports = [];
    readonly SortedDictionary<(Ipv4 Address, NodeId Node), OtherClaim> overheard = [];
    ulong sent, beats;

    public Instant LastHeard { get; private set; }

    public PeerReplies Replies { get; } = new(members);

    /// <summary>A cut-off node holds an address, and this one may have to take it. A large cluster leaves that to its watchers.</summary>
    public bool WatchesRival => overheard.Count > 0 && Position < Watchers / 2;

    /// <summary>This node's place among the likely holders if it is one, and else among all live members.</summary>
    public int Position
    {
        get
        {
            var before = members.Successor(members.Self.Value);
            if (members.Find(members.Self) is not { } self || !HasKernelNetwork(self)) return before;
            var likely = 0;
            foreach (var member in members.Live[..before])
                if (HasKernelNetwork(member)) likely++;
            return likely;
        }
    }

    /// <summary>Only the kernel network enforces policies, so the label rules out host apps and nodes without root.</summary>
    static bool HasKernelNetwork(Member member) => !member.IsWitness && member.Card.Labels[NetworkTerms.PoliciesLabel] != "false";

    /// <summary>How long a report counts. Only half of the watchers rely on being one, because member lists may differ.</summary>
    public TimeSpan Timeout => Interval * MissedReports * (Position < Watchers / 2 ? 1 : Slowdown);

    /// <summary>When the next report stops counting; null if none counts.</summary>
    public Instant? NextExpiry => reports.Values.Where(one => !one.Report.Claims.IsEmpty).Min(one => (Instant?)one.At) + Timeout;

    /// <returns>False if a later report has overtaken it.</returns>
    public bool Take(NodeId sender, AddressReport report, Instant now)
    {
        LastHeard = now;
        if (!report.WantsReply) Replies.OnReply(sender, now);
        if (reports.GetValueOrDefault(sender)?.Report is { } known && known.Boot == report.Boot && known.Number >= report.Number)
            return false;
        reports[sender] = new Heard(report, now);
        foreach (var key in overheard.Keys.Where(key => key.Node == sender).ToArray()) overheard.Remove(key);
        return true;
    }

    /// <summary>Takes a claim that came by ARP.</summary>
    /// <returns>False if its node's reports arrive, which are authenticated and say more.</returns>
    public bool Overhear(NodeId node, AddressClaim claim, Instant now)
    {
        if (reports.GetValueOrDefault(node) is { } heard && now - heard.At <= 2 * Timeout / MissedReports) return false;
        if (overheard.Count >= MaxOverheard && !overheard.ContainsKey((claim.Address, node))) return false;
        overheard[(claim.Address, node)] = new OtherClaim(node, claim, now);
        return true;
    }

    public bool IsOverheard(Ipv4 address) => overheard.Keys.Any(key => key.Address == address);

    /// <summary>Whether a node that could hold addresses is silent without having said goodbye.</summary>
    public bool MayBePartitioned(Instant now)
    {
        if (Replies.HasWaitedSince(now - Interval)) return true;
        foreach (var member in members.All)
            if (member.State is MemberState.Suspect or MemberState.Dead && !member.HasStopped && HasKernelNetwork(member)) return true;
        return members.Missed > 0;
    }

    public void Expire(Instant now)
    {
        foreach (var (node, heard) in reports.ToArray())
        {
            var silence = now - heard.At;
            // After a partition, rumours call a member dead whose reports already arrive again.
            if (silence >= Timeout || members.Find(node) is { IsLive: false } && silence > 2 * Interval) reports.Remove(node);
        }
        foreach (var (key, other) in overheard.ToArray())
            if (now - other.OverheardAt >= Interval * MissedReports) overheard.Remove(key);
        Replies.Expire(now);
    }

    /// <summary>The best claim of another node; null if there is none.</summary>
    public OtherClaim? HolderOf(Ipv4 address)
    {
        OtherClaim? best = null;
        foreach (var (node, heard) in reports)
            foreach (var claim in heard.Report.Claims)
                if (claim.Address == address && !overheard.ContainsKey((address, node))) Consider(new OtherClaim(node, claim));
        foreach (var other in overheard.Values)
            if (other.Claim.Address == address) Consider(other);
        return best;

        void Consider(OtherClaim next)
        {
            if (best is not { } known || next.Claim.Outranks(next.Node, known.Claim, known.Node)) best = next;
        }
    }

    /// <summary>Dead members get reports too: one may hold the address in a partition, and must learn at once when that heals.</summary>
    /// <param name="isNews">The claims have changed, so every member gets them now.</param>
    public void Report(ImmutableArray<AddressClaim> claims, bool isNews, Turn turn)
    {
        var isForAll = isNews || !claims.IsEmpty && ++beats % Slowdown == 0;
        HashSet<NodeId> asked = [];
        var (live, dead, likely) = (0, 0, 0);
        foreach (var member in members.All)
        {
            if (!member.IsLive && member.State != MemberState.Dead) continue;
            var isWatcher = (member.IsLive ? live++ : dead++) < Watchers;
            if (member.IsLive && HasKernelNetwork(member) && likely++ < Watchers) isWatcher = true;
            if (member.Id == members.Self) continue;
            if (isWatcher || isForAll && member.IsLive) Send(member.Address, claims, wantsReply: isWatcher, turn);
            if (isWatcher && member.IsLive && asked.Add(member.Id)) Replies.OnSent(member.Id, turn.Monotonic);
        }
        Replies.KeepOnly(asked);
    }

    public void Send(NodeAddress to, ImmutableArray<AddressClaim> claims, bool wantsReply, Turn turn) =>
        outbox.Send(to, new AddressReport(outbox.Boot, ++sent, wantsReply, claims), turn);
}
