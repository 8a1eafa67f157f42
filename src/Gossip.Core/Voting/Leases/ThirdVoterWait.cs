using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Registers;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Leases;

/// <summary>From a starting host that has reached a peer. Answered by <see cref="VotersAre"/> when it has nothing to wait for.</summary>
sealed record AwaitThirdVoter : DisklessRequest;

/// <summary>
/// Holds up the start of a cluster's third host until all three vote. Two hosts have one voter, and nobody can replace that if it crashes
/// first. So a host that has started means what it seems to: any one host may fail.
/// </summary>
sealed class ThirdVoterWait(NodeConfig config, VoterBook voters, RegisterBook registers, IMemberList members) : INodePart
{
    const int Hosts = 3;

    readonly List<RequestId> waiting = [];
    bool hasSynced;

    public ReadOnlySpan<Type> Questions => new[] { typeof(AwaitThirdVoter) };

    public void OnSynced(Turn turn) => hasSynced = true;

    public void OnQuestion(RequestId id, Request question, Turn turn) => waiting.Add(id);

    public void OnSettled(Turn turn)
    {
        if (waiting.Count == 0 || config.KeepsVoters && MustWait()) return;
        foreach (var id in waiting) turn.Reply(id, new VotersAre(voters.List?.Version ?? 0, voters.List?.Names ?? []));
        waiting.Clear();
    }

    bool MustWait()
    {
        var hasJoined = hasSynced || members.Live.Length > 1;
        if (!hasJoined) return true;
        var fit = Array.FindAll(members.Live.ToArray(), VoterPlan.CanVote);
        if (fit.Length != Hosts || !Array.Exists(fit, member => member.Id == members.Self)) return false;
        if (voters.List is not { } list) return !hasSynced;

        // Otherwise the changes are a lease term apart, or wait for an operator.
        var changesQuickly = list.Ids.All(id => members.Find(id) is { IsLive: true });
        if (!changesQuickly || list.Ids.Length > Hosts) return false;
        if (list.Ids.Length < Hosts) return true;
        return list.Has(members.Self) && !registers.HasForgotten && !registers.HasTakenOver(list);
    }
}
