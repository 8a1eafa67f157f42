using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>Applies the <see cref="WorkRule"/> to an owner's items: which may start on this side, and which lost runs may repeat.</summary>
sealed class StartGate(string queue, QueueHost host, QueueReplica replica)
{
    /// <summary>What may start. It is read once for each flush.</summary>
    public readonly record struct Permits(QueueTerms? Terms, bool Replicated, bool AtLeastOnce, bool NeverTwice, Cut? Cut);

    /// <summary>When this side lost the other, in Unix milliseconds.</summary>
    /// <param name="NoticedAt">That is seconds after the cut began.</param>
    /// <param name="ConfirmedAt">The last confirmation from beyond the cut. It is more exact for what this host has accepted.</param>
    public readonly record struct Cut(long NoticedAt, long ConfirmedAt);

    /// <summary>The strictest options of the workers.</summary>
    public readonly record struct QueueTerms(bool IsLimited, bool RequiresMajority);

    bool leads, isProbeWanted;

    public OwnerConfirmation Confirmation { get; } = new(queue, host, replica);

    public Permits Now { get; private set; }

    /// <summary>Null until a worker has pulled.</summary>
    public QueueTerms? Terms { get; set; }

    public bool HasMissingHosts { get; private set; }

    /// <summary>Two regular nodes are outnumbered only among five or more. With a guest, any side can be.</summary>
    public bool MayBeOutnumberedWithWorker =>
        host.Members.Authority is var count && (count.Known > 4 || host.Members.Live.Length > count.Live);

    /// <inheritdoc cref="HiddenRuns.FindHosts"/>
    public IReadOnlyList<Member> HidingHosts { get; private set; } = [];

    public bool AllowsNothing => Terms is (IsLimited: true, RequiresMajority: true) && !Now.NeverTwice;

    /// <summary>Without voters, a host that has exited is on neither side. A new owner learns of such exits only from its peers.</summary>
    bool MayLeadByExits => !leads && HasMissingHosts && host.Members.Roster is not { Exists: true };

    /// <summary>A newcomer needs them once this owner is gone, even if no job waits now.</summary>
    bool HasExitsToTell => leads && !Confirmation.IsComplete && host.Members is { Roster: not { Exists: true }, Exits.All.Count: > 0 };

    /// <param name="isDrained">The takeover has heard from all earlier homes that are live.</param>
    /// <param name="onRunning">See <see cref="OwnerConfirmation.Advance"/>.</param>
    public void Update(bool isDrained, Action<NodeId, QueueRun> onRunning)
    {
        var members = host.Members;
        var owned = replica.Store.Index.Owned;
        if (leads != members.MayStart(WorkClass.NeverTwice))
        {
            leads = !leads;
            Confirmation.Restart();
        }
        var knowsAllRuns = Confirmation.IsComplete || replica.Complete.Covers(owned);
        HidingHosts = knowsAllRuns ? [] : HiddenRuns.FindHosts(replica.Placement, host);
        var mayComplete = leads && HidingHosts.Count == 0 && host.HasSynced && host.Rejoin.IsCurrent;
        Confirmation.Advance(mayComplete, onRunning);
        if (mayComplete && (isDrained || Confirmation.IsComplete)) replica.Complete |= owned;
        HasMissingHosts = members.Missing().Count > 0;
        var mayStartShared = members.MayStart(WorkClass.AtLeastOnce) && (!HasMissingHosts || Confirmation.HasResponses);
        Cut? cut = mayStartShared ? null : DateCut();
        Now = new Permits(Terms, members.MayStart(WorkClass.Replicated), mayStartShared, Confirmation.IsComplete, cut);
    }

    public WorkClass ClassOf(bool hasKey) => Terms switch
    {
        (_, RequiresMajority: false) => WorkClass.Replicated,
        (IsLimited: false, _) when !hasKey => WorkClass.AtLeastOnce,
        _ => WorkClass.NeverTwice,
    };

    public WorkClass ClassOf(QueueItem item) => ClassOf(item.Details.KeyHash != 0);

    public bool MayStart(QueueItem item)
    {
        if (Terms is null) return true; // No host can take it yet.
        var work = ClassOf(item);
        // Each side can accept a job with the same key, so such a job is never unshared.
        return Allows(work) || (work != WorkClass.NeverTwice && IsUnshared(item));
    }

    /// <summary>Whether a run is given up, although its host may still be at it.</summary>
    public bool MayRepeat(QueueItem running) => ClassOf(running) != WorkClass.NeverTwice && MayStart(running);

    /// <summary>Why an item may not start.</summary>
    public QueueObstacle ObstacleOf(QueueItem item) => ClassOf(item) switch
    {
        _ when host.Members.IsGuestApart() => QueueObstacle.GuestCutOff,
        not WorkClass.NeverTwice => host.Members.MayStart(WorkClass.AtLeastOnce) ? QueueObstacle.Unconfirmed : QueueObstacle.Outnumbered,
        _ when !leads => host.Members.Authority.IsNewAndAlone ? QueueObstacle.NeverJoined : QueueObstacle.NoMajority,
        _ => HidingHosts.Count > 0 ? QueueObstacle.HomesMissing : QueueObstacle.Unconfirmed,
    };

    /// <summary>Only a queue in which something waits pays for a round.</summary>
    /// <param name="awaitsExit">Runs on silent hosts hold up their keys.</param>
    public void Flush(bool awaitsExit, Turn turn)
    {
        if (isProbeWanted || awaitsExit || HasExitsToTell) Confirmation.Probe(awaitsExit || HidingHosts.Count > 0 || MayLeadByExits, turn);
        isProbeWanted = false;
    }

    bool Allows(WorkClass work)
    {
        var isAllowed = work switch
        {
            WorkClass.Replicated => Now.Replicated,
            WorkClass.AtLeastOnce => Now.AtLeastOnce,
            _ => Now.NeverTwice,
        };
        isProbeWanted |= !isAllowed && (work == WorkClass.NeverTwice ? leads || MayLeadByExits : !Confirmation.HasResponses);
        return isAllowed;
    }

    bool IsUnshared(QueueItem item) => Now.Cut is { } cut
        && (item.Details.EnqueuedAt > cut.NoticedAt || (item.Details.EnqueuedAt > cut.ConfirmedAt && host.HasAccepted(item.Key)));

    Cut DateCut()
    {
        var authority = host.Members.Authority;
        var isApart = authority.State is not (AuthorityState.Connected or AuthorityState.Returning);
        var confirmedAt = HasMissingHosts ? replica.LastConfirmedBy(MayBeCutOff) : long.MaxValue;
        return new Cut(isApart ? authority.Since.UnixMilliseconds : long.MaxValue, confirmedAt);
    }

    bool MayBeCutOff(NodeId peer) => !host.IsLive(peer) || !Confirmation.HasResponded(peer);
}
