using Gossip.Core.Primitives;

namespace Gossip.Core.Queues;

/// <summary>
/// One queue's claim on its host's <see cref="RunBudget"/>. An urgent queue also claims the slots about which its owner has yet to
/// respond, or a less urgent one would take them meanwhile. It loses its claim while that owner sends nothing.
/// </summary>
sealed class RunClaim(QueueWorker worker)
{
    /// <summary>
    /// A key or a limit lets a queue's next item start only a moment after the last. So long it keeps one place, which a long run of
    /// another queue would otherwise take each time.
    /// </summary>
    static readonly TimeSpan KeepPlaceFor = TimeSpan.FromSeconds(1.5);

    /// <summary>How long slots may stay empty for an urgent queue while others wait. A grant takes a round trip and a disk sync.</summary>
    static readonly TimeSpan MaxHold = TimeSpan.FromSeconds(1);

    Instant? heldSince;
    long granted;

    public QueueWorker Worker => worker;

    /// <summary>This host has a queue with a lower priority.</summary>
    public bool IsUrgent { get; set; }

    /// <summary>It has not used the slots that were held for it.</summary>
    public bool IsStalled { get; private set; }

    /// <summary>How many more items it could start.</summary>
    public int Demand { get; private set; }

    /// <summary>Its priority counts. A queue that only keeps its place may be idle or rate-limited, and must not block others.</summary>
    public bool HasPrecedence { get; private set; }

    /// <summary>Its runs and its share together, when the budget was last divided.</summary>
    public int Allotted { get; set; }

    public void Update(Instant now)
    {
        var expected = worker.HasWaitingItems ? worker.Free : IsUrgent ? Undecided() : 0;
        if (expected == 0 || worker.Granted != granted) heldSince = null;
        granted = worker.Granted;
        IsStalled = now - heldSince >= MaxHold;
        HasPrecedence = IsUrgent && expected > 0;
        var keepsPlace = worker.Running == 0 && now - worker.EndedAt < KeepPlaceFor;
        Demand = IsStalled ? 0 : Math.Max(expected, keepsPlace ? Math.Min(1, worker.Free) : 0);
        Allotted = worker.Running;
    }

    /// <param name="holdsUpOthers">It has a share, while a less urgent queue waits for one.</param>
    public void OnDivided(bool holdsUpOthers, Instant now)
    {
        if (!IsStalled) heldSince = holdsUpOthers ? heldSince ?? now : null;
    }

    /// <summary>The end of a run can free a key or a limit. The grant that confirms its report tells whether more items wait.</summary>
    int Undecided() => worker.LacksSession ? worker.Free : Math.Min(worker.UnconfirmedReports, worker.Free);
}
