using Gossip.Core.Leases;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Locks;

/// <summary>
/// Lets a voter whose process has crashed grant locks again without waiting for a lease term. It asks the processes in its
/// <see cref="GranteeLog"/> for their claims, and honours them all. If one does not respond, it waits. (models/lock-restart.pml)
/// </summary>
/// <remarks>Inputs: <see cref="ClaimReport"/>, the timer ClaimsDue. Outputs: <see cref="ClaimQuery"/>.</remarks>
sealed class GrantRecovery(
    NodeConfig config, ProcessHistory? history, VoterParts voting, GranteeLog log, VoterBook voters, IMemberList members, Outbox outbox)
    : INodePart
{
    static readonly TimeSpan Retry = TimeSpan.FromMilliseconds(200), PruneInterval = TimeSpan.FromSeconds(1);

    readonly HashSet<string> missing = new(log.Earlier, StringComparer.Ordinal); // never enumerated
    readonly HashSet<NodeId> asked = [], responded = []; // never enumerated
    VoterList? recovering, recovered;
    Instant nextPrune;

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.ClaimReport];

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.ClaimsDue];

    /// <summary>Only under the list of the crash: the next one also relies on grants that this voter had copied from others.</summary>
    public bool IsRecovered(VoterList list) => recovered is not null && list.Says(recovered) && voting.Registers.RolledBackAt is null;

    /// <summary>False until the next start would know that it has to ask the claim's process.</summary>
    public bool TryRecord(NodeId node, LockClaim claim, Turn turn) => history is null || log.Add(node, claim.Process, turn);

    public void Start(Turn turn)
    {
        // On a copy of the disk, the process that wrote the log may still be granting.
        if (voters.List is not { } list || history?.Crashed.Any(one => StampOf(one, voting.LastBoot, list) == log.Stamp) != true) return;
        recovering = list;
        turn.Wake(new NodeTimer(NodeTimerKind.ClaimsDue), Retry);
    }

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        asked.Clear();
        if (recovering is not null) turn.Wake(timer, members.Timeout(Retry));
    }

    public void OnMessage(in Message message, Turn turn)
    {
        var report = Codec.Read<ClaimReport>(message.Body);
        if (recovering is null || report.Start != outbox.StartId || !responded.Add(message.Sender)) return;
        var until = turn.Monotonic + config.Timings.LeaseTerm;
        foreach (var claim in report.Claims) voting.Voter.Inherit(new Grant(message.Sender, claim.Run, claim.Lock, 0, until));
        foreach (var process in report.Processes) missing.Remove(GranteeLog.KeyOf(message.Sender, process));
    }

    public void OnSettled(Turn turn)
    {
        if (history is null || voters.List is not { } list) return;
        var isSilent = turn.Monotonic < voting.Voter.SilentUntil;
        if (!isSilent) recovering = null;
        if (recovering is not null) Recover(turn);
        if (log.IsEmpty || isSilent && !IsRecovered(list) || turn.Monotonic < nextPrune) return;
        nextPrune = turn.Monotonic + PruneInterval;
        log.Complete(StampOf(history.Current, outbox.Boot, list), turn);
    }

    void Recover(Turn turn)
    {
        // Members that the log lacks must respond too, in case its files were overwritten with older ones.
        var isComplete = missing.Count == 0 && !voting.Registers.IsUnchecked;
        foreach (var member in members.Live)
        {
            if (responded.Contains(member.Id)) continue;
            isComplete = false;
            if (asked.Add(member.Id)) outbox.Send(member.Address, new ClaimQuery(outbox.StartId), turn);
        }
        if (!isComplete) return;
        recovered = recovering;
        recovering = null;
    }

    /// <summary>The boot shows a start in between that kept no log, such as one of release 0.3.0.</summary>
    static ulong StampOf(uint process, ulong boot, VoterList list) =>
        StableHash.Of(FormattableString.Invariant($"{process} {boot} {list.Row.Birth.Writer.Value} {list.Row.Birth.Seq} {list.Version}"));
}
