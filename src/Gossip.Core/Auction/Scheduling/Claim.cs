using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Core.Scheduling;

/// <summary>One pod in this node's books, from its admission until its runtime says that it is gone.</summary>
sealed class Claim
{
    public required PodRun Run { get; init; }

    public required PodTemplate Template { get; init; }

    /// <summary>When this process admitted or adopted it. It is wall time, which also passes while a test cluster skips ahead.</summary>
    public WallTime Since { get; set; }

    /// <summary>Which devices it has; null when it asked for none, or runs although there was no room.</summary>
    public DeviceGrant? Devices { get; internal set; }

    /// <summary>Its free ports, once they are chosen. <see cref="Books.HoldPorts"/> sets them.</summary>
    public ImmutableArray<ChosenPort> Ports { get; internal set; } = [];

    /// <summary>What it is expected to use. <see cref="Books.SetUse"/> keeps the sums.</summary>
    public Load Use { get; internal set; }

    /// <summary>What it uses now. Until that is known, it equals <see cref="Use"/>.</summary>
    public Load PresentUse { get; internal set; }

    /// <summary>Null until it is measured.</summary>
    public MeasuredUse? Measured { get; set; }

    /// <summary>How often the machine was measured since its admission.</summary>
    public int Samples { get; set; }

    /// <summary>In a move: when the copy that it replaces was admitted.</summary>
    public Stamp? ReplacesSince { get; set; }

    /// <summary>The admission is in the tables.</summary>
    public bool IsDurable { get; internal set; }

    /// <summary>It is being ended, so its room is free before long.</summary>
    public bool IsLeaving { get; internal set; }

    /// <summary>Those whose room it was promised, as long as anything of them is left: until then it must not start.</summary>
    internal List<PodRun>? WaitsFor { get; set; }
}
