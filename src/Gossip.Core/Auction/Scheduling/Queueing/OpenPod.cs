using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;

namespace Gossip.Core.Scheduling;

enum AuctionStage : byte
{
    /// <summary>For a round, or for the bids of one.</summary>
    Waiting,

    /// <summary>Its award is out.</summary>
    Awarded,

    /// <summary>Its node has accepted it, and the placement is on its way here.</summary>
    Accepted,
}

/// <summary>The next run of a slot that no live node holds.</summary>
sealed class OpenPod(PodRun run, Lot lot, Instant opened, QueuePosition position)
{
    readonly Stamp since = position.Since, created = position.Created;

    public PodRun Run => run;
    public Lot Lot => lot;
    public Instant Opened => opened;
    public int Priority { get; set; } = position.Priority;
    public QueuePosition Position => new(Priority, since, created, run.Pod);
    public AuctionStage Stage { get; private set; }

    /// <summary>It joins no round before that.</summary>
    public Instant NotBefore { get; set; }

    /// <summary>When it first joined a round, until the time to its placement has been measured.</summary>
    public Instant? DueSince { get; set; }

    /// <summary>The node of its last award, whatever came of that; none before.</summary>
    public NodeId Node { get; private set; }

    /// <summary>Its awards that no node has declined. Each of them may have started a run.</summary>
    public int UndeclinedAwards { get; set; }

    /// <summary>How many of its awards were declined as <see cref="Rejection.Outdated"/>.</summary>
    public int Declines { get; set; }

    /// <summary>The previous run may still be placed somewhere, although the tables here do not show it.</summary>
    public bool MayBePlaced { get; set; }

    /// <summary>When a round first left it out because another node may be placing it.</summary>
    public Instant? ContestedSince { get; set; }

    /// <summary>It was still contested when the wait for that ran out.</summary>
    public bool IsContestUnresolved { get; set; }

    /// <summary>The summaries that its slot had last. A slot that changes only in them has no new chance.</summary>
    public ImmutableArray<Row> SeenSummaries { get; set; }

    /// <summary>Its lot's last summary of a failed round covers it.</summary>
    public bool IsExplained { get; set; }

    /// <summary>A preference holds for one award, so a node that declines cannot keep the pod waiting.</summary>
    public NodeId PreferredHostIn(Slot slot) => Node == NodeId.None ? slot.PreferredHostOf(run.Epoch) : NodeId.None;

    public void Award(NodeId node)
    {
        MoveTo(AuctionStage.Awarded, from: AuctionStage.Waiting);
        Node = node;
        UndeclinedAwards++;
        IsExplained = false;
    }

    /// <param name="until">If the placement has not arrived by then, the pod is auctioned again.</param>
    public void Accept(Instant until)
    {
        MoveTo(AuctionStage.Accepted, from: AuctionStage.Awarded);
        NotBefore = until;
    }

    /// <summary>Its award came to nothing.</summary>
    public void Reopen()
    {
        Check.That(Stage != AuctionStage.Waiting);
        Stage = AuctionStage.Waiting;
    }

    void MoveTo(AuctionStage next, AuctionStage from)
    {
        Check.That(Stage == from);
        Stage = next;
    }
}
