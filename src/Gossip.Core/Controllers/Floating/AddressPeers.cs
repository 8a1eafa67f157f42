using System.Collections.Immutable;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Floating;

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

    sealed record Heard(AddressReport Report, Instant At);

    readonly SortedDictionary<NodeId, Heard> reports = [];
    ulong sent, beats;

    public Instant LastHeard { get; private set; }

    /// <summary>This node's place among the likely holders if it is one, and else among all live members.</summary>
    public int Position
    {
        get
        {
            var before = members.Successor(members.Self.Value);
            if (members.Find(members.Self) is not { } self || !HasKernelNetwork(self)) return before;
            var likely = 0;
            foreach (var member in members.Live[..before])
                if (IsLikelyHolder(member)) likely++;
            return likely;
        }
    }

    static bool IsLikelyHolder(Member member) => member.Supports(Protocol.FloatingAddresses) && HasKernelNetwork(member);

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
        if (reports.GetValueOrDefault(sender)?.Report is { } known && known.Boot == report.Boot && known.Number >= report.Number)
            return false;
        reports[sender] = new Heard(report, now);
        return true;
    }

    public void Expire(Instant now)
    {
        foreach (var (node, heard) in reports.ToArray())
        {
            var silence = now - heard.At;
            // After a partition, rumours call a member dead whose reports already arrive again.
            if (silence >= Timeout || members.Find(node) is { IsLive: false } && silence > 2 * Interval) reports.Remove(node);
        }
    }

    /// <summary>The best claim of another node; null if there is none.</summary>
    public (NodeId Node, AddressClaim Claim)? HolderOf(Ipv4 address)
    {
        (NodeId Node, AddressClaim Claim)? best = null;
        foreach (var (node, heard) in reports)
            foreach (var claim in heard.Report.Claims)
                if (claim.Address == address && (best is not { } other || claim.RankOf(node).CompareTo(other.Claim.RankOf(other.Node)) < 0))
                    best = (node, claim);
        return best;
    }

    /// <summary>Dead members get reports too: one may hold the address in a partition, and must learn at once when that heals.</summary>
    /// <param name="isNews">The claims have changed, so every member gets them now.</param>
    public void Report(ImmutableArray<AddressClaim> claims, bool isNews, Turn turn)
    {
        var isForAll = isNews || ++beats % Slowdown == 0;
        var (live, dead, likely) = (0, 0, 0);
        foreach (var member in members.All)
        {
            if (!member.IsLive && member.State != MemberState.Dead) continue;
            var isWatcher = (member.IsLive ? live++ : dead++) < Watchers;
            if (member.IsLive && IsLikelyHolder(member) && likely++ < Watchers) isWatcher = true;
            if (member.Id != members.Self && member.Supports(Protocol.FloatingAddresses) && (isWatcher || isForAll && member.IsLive))
                Send(member.Address, claims, wantsReply: isWatcher, turn);
        }
    }

    public void Send(NodeAddress to, ImmutableArray<AddressClaim> claims, bool wantsReply, Turn turn) =>
        outbox.Send(to, new AddressReport(outbox.Boot, ++sent, wantsReply, claims), turn);
}
