namespace Gossip.Core.Volumes;

/// <summary>What would be good for a volume. None of it matters for safety: the simulator also draws it at random.</summary>
sealed record VolumeGoals
{
    /// <summary>The node that should have the second copy now; empty if none can.</summary>
    public string Replica { get; init; } = "";

    /// <summary>The node that should have it next; empty if it should stay.</summary>
    public string Successor { get; init; } = "";

    /// <summary>Why there is no <see cref="Replica"/>.</summary>
    public string WhyAlone { get; init; } = "";

    public bool IsOwnerLost { get; init; }

    /// <summary>The replica should become the owner.</summary>
    public bool HandsOver { get; init; }

    /// <summary>The replica should not become the owner, even if this node has lost its mount.</summary>
    public bool KeepsOwner { get; init; }

    /// <summary>This machine shuts down, so its daemons should end.</summary>
    public bool Stops { get; init; }

    public bool Grows { get; init; }

    /// <summary>The record's version is old, so a disk restored from a recent snapshot would pass for current.</summary>
    public bool IsVersionDue { get; init; }

    public bool NeedsPodsStopped => HandsOver || Stops || Grows;
}
