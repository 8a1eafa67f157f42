using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Tables.Instances;
using Gossip.Core.Tables.Owners;
using Gossip.Core.Tables.Topology;

namespace Gossip.Core.Tables;

/// <summary>The values that most pods lack. Only <see cref="Slot"/> uses them, and describes each.</summary>
sealed class SlotDetails
{
    /// <summary>Shared by all slots that have none. It is never written.</summary>
    public static readonly SlotDetails None = new();

    public uint Renamed { get; set; }
    public Instance? Instance { get; set; }
    public Labels? InitialLabels { get; set; }
    public PodOwnership? Ownership { get; set; }
    public ImmutableSortedDictionary<Epoch, PodMetadata>? Edits { get; set; }
    public string? Forbidden { get; set; }
    public Epoch LeastEpoch { get; set; }
    public KeptPlacement? Kept { get; set; }
    public Epoch? HeldRun { get; set; }
    public ImmutableArray<Epoch> FailedEpochs { get; set; } = [];
    public ImmutableArray<BegunRun> Begun { get; set; } = [];
    public Gang? Gang { get; set; }
    public NodeId? Home { get; set; }
    public ClaimBook? Claims { get; set; }
    public PlacementRules? Rules { get; set; }
    public ImmutableArray<Place> Places { get; set; } = [];
    public BudgetShare Budgets { get; set; } = BudgetShare.None;
}
