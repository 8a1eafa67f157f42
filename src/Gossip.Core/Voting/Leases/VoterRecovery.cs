using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Registers;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Leases;

/// <summary>Replaces a voter list that has no majority. Answered by <see cref="VotersAre"/>, also if the list turns out to work.</summary>
sealed record RecoverVoters : Request;

/// <summary>
/// Founds a new voter list of the live members when an operator asks for it, by a request or by <see cref="NodeConfig.RecoverVoters"/>.
/// It first tries to read a register for a lease term. That shows that the majority is lost, and lets the old leases expire.
/// </summary>
sealed class VoterRecovery(
    NodeConfig config, VoterBook voters, IMemberList members, IRowWriter writer, Proposer proposer, VoterChange changes) : INodePart
{
    public const string NoHostCanVote = "the voters cannot be replaced, because every live host is a guest, is stopping, is suspected "
        + "or has an unhealthy disk: free disk space or start another host";

    /// <summary>Hosts that were all asked at once take turns, so that one founds and the others see its list.</summary>
    static readonly TimeSpan Stagger = TimeSpan.FromSeconds(1);

    const int MaxTurns = 16;

    static readonly ReadObject Probe = new(TextRegisters.NameOf("gossip-voter-probe"));

    readonly List<RequestId> waiting = [];
    VoterList? seen;
    Instant? lostAt;
    int failures;
    bool hasSynced, isConfigured, isProbing, isFounding;

    public ReadOnlySpan<Type> Questions => new[] { typeof(RecoverVoters) };

    public void OnSynced(Turn turn) => hasSynced = true;

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        if (seen is not null) waiting.Add(id);
        else turn.Reply(id, new Refused(RefusedBecause.NotFound, "this host knows no voters: check its Seeds and ExpectedHosts"));
    }

    public void OnSettled(Turn turn)
    {
        if (voters.List is not { } list) return;
        if (!ReferenceEquals(seen, list))
        {
            seen = list;
            failures = 0;
            isFounding = false;
            isConfigured = config.RecoverVoters == list.RecoveryCode;
        }
        if (!hasSynced || isFounding || waiting.Count == 0 && !(isConfigured && members.LiveRegular().Length >= MinHosts(list)))
        {
            failures = 0;
            return;
        }
        // Failed reads are counted, not time: a pause of this process says nothing about the voters.
        if (failures * Proposer.Patience < config.Timings.LeaseTerm) lostAt = null;
        else lostAt ??= turn.Monotonic;
        var rank = Math.Min(members.Successor(members.Self.Value), MaxTurns);
        if (lostAt is { } since && turn.Monotonic >= since + (rank * Stagger)) Replace(list, turn);
        else if (!isProbing) Read(list, turn);
    }

    public void CheckHealth(List<HealthProblem> problems, Now now)
    {
        if (!isConfigured || seen is not { } list) return;
        if (members.LiveRegular().Length < MinHosts(list))
            problems.Add(new HealthProblem("VoterRecoveryWaiting", FormattableString.Invariant(
                $"RecoverVoters waits for {MinHosts(list)} connected hosts: start more, or set ExpectedHosts to the number that is left")));
        else if (!members.Live.ToArray().Any(VoterPlan.CanVote)) problems.Add(new HealthProblem("VoterRecoveryWaiting", NoHostCanVote));
    }

    /// <summary>A host that has the setting and starts without a network must not found a list of its own.</summary>
    int MinHosts(VoterList list) => config.ExpectedHosts > 0 ? config.ExpectedHosts : list.Majority;

    void Read(VoterList list, Turn turn)
    {
        isProbing = true;
        proposer.Take(Probe, null, turn, (reply, later) =>
        {
            isProbing = false;
            if (!ReferenceEquals(list, voters.List) || isFounding) return;
            if (reply is Refused { Because: RefusedBecause.Unavailable }) failures++;
            else OnMajority(list, later);
        });
    }

    void OnMajority(VoterList list, Turn turn)
    {
        // The voters came back. The code must not replace them in some later partition.
        if (isConfigured) writer.Raise(list.Row, Fields.WithdrawnCodes, list.WithdrawnCodes + 1, "true"u8.ToArray(), turn);
        isConfigured = false;
        // The voters may have survived the loss of most hosts, and a host app has no other way to give those up.
        if (waiting.Count > 0) members.Roster?.Recover();
        foreach (var id in waiting) turn.Reply(id, new VotersAre(list.Version, list.Names));
        waiting.Clear();
    }

    void Replace(VoterList list, Turn turn)
    {
        string[] fit = [.. members.Live.ToArray().Where(VoterPlan.CanVote).Select(member => member.Name)];
        if (fit.Length == 0)
        {
            foreach (var id in waiting) turn.Reply(id, new Refused(RefusedBecause.Unavailable, NoHostCanVote));
            waiting.Clear();
            failures = 0; // The old voters may be back before a host can vote, so they are tried again.
            return;
        }
        var names = fit[..VoterList.SizeFor(fit.Length)];
        isFounding = true;
        turn.Note(new NodeNote(NoteLevel.Warning, "VotersRecovered", config.Card.Name,
            $"replaces the voters {string.Join(", ", list.Names)}, which have no majority, by {string.Join(", ", names)}"));
        changes.Found(null, new ChangeVoters([.. names], []), turn);
    }
}
