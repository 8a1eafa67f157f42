using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Leases;

/// <summary>
/// Lets the voter list change again before the leases of earlier lists have expired. Each voter of a new list copies the grants of a
/// majority of that list, which includes a voter that knows each live lease. (protocols/singletons.md)
/// </summary>
/// <remarks>Inputs and outputs: <see cref="GrantPull"/>, <see cref="GrantPage"/>. Timer: GrantsDue.</remarks>
sealed class GrantTransfer(Voter voter, VoterBook voters, IMemberList members, Outbox outbox) : INodePart
{
    const int BytesPerGrant = 60;

    static readonly TimeSpan Retry = TimeSpan.FromMilliseconds(200);

    /// <summary>For each voter that has responded: until when it may have forgotten grants.</summary>
    readonly SortedDictionary<NodeId, Instant> sources = [];
    readonly RepeatFilter<GrantPull> repeats = new();
    VoterList? current;
    bool isComplete;
    ulong round;

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.GrantPull, MessageKind.GrantPage];

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.GrantsDue];

    /// <summary>Whether this voter honours every lease that was granted under a list before this one.</summary>
    public bool IsComplete(VoterList list) => isComplete && ReferenceEquals(list, current);

    public void OnSettled(Turn turn)
    {
        if (ReferenceEquals(current, voters.List)) return;
        (current, isComplete) = (voters.List, false);
        sources.Clear();
        round++;
        if (current is { Version: > 1 } list && list.Has(members.Self)) Pull(list, turn);
    }

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        if (timer.Subject == round && !isComplete) Pull(current!, turn);
    }

    public void OnMessage(in Message message, Turn turn)
    {
        if (message.Kind == MessageKind.GrantPull) Respond(Codec.Read<GrantPull>(message.Body), message.From, turn);
        else Receive(Codec.Read<GrantPage>(message.Body), message.Sender, turn.Monotonic);
    }

    void Pull(VoterList list, Turn turn)
    {
        if (TryComplete(list)) return;
        foreach (var id in list.Ids)
            if (!sources.ContainsKey(id) && members.Find(id) is { IsLive: true } source)
                outbox.Send(source.Address, new GrantPull(list.Row, list.Version), turn);
        turn.Wake(new NodeTimer(NodeTimerKind.GrantsDue, round), members.Timeout(Retry));
    }

    void Respond(in GrantPull pull, NodeAddress to, Turn turn)
    {
        // Under an earlier list this voter could still add grants.
        if (voters.List is not { } list || pull != new GrantPull(list.Row, list.Version)) return;

        // Without a page, the next change waits for a lease term instead.
        if (repeats.IsRepeat(to, pull, turn.Monotonic) || voter.Describe(pull, turn.Monotonic) is not { } page) return;
        repeats.OnResponse(to, pull, page.Grants.Length * BytesPerGrant, turn.Monotonic);
        outbox.Send(to, page, turn);
    }

    void Receive(in GrantPage page, NodeId sender, Instant now)
    {
        if (isComplete || current is not { } list || page.Pull != new GrantPull(list.Row, list.Version) || !list.Has(sender)) return;
        foreach (var sent in page.Grants) voter.Inherit(new Grant(sent.Holder, sent.Run, sent.Place, sent.Number, now + sent.Remaining));
        sources[sender] = page.Silence > TimeSpan.Zero ? now + page.Silence : default;
        TryComplete(list);
    }

    /// <summary>
    /// A restarted voter has forgotten its grants. If every majority needs one, its silence is inherited in place of them.
    /// </summary>
    bool TryComplete(VoterList list)
    {
        if (sources.Count < list.Majority) return false;
        var silentUntil = sources.Values.OrderBy(until => until).ElementAt(list.Majority - 1);
        if (silentUntil != default && list.Ids.Any(id => !sources.ContainsKey(id) && members.Find(id) is { IsLive: true })) return false;
        voter.InheritSilence(silentUntil);
        return isComplete = true;
    }
}
