using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Scheduling.Preemption;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Turns;

namespace Gossip.Core.Scheduling;

/// <summary>
/// This node's own room: what is in use, what it tells others of it, and whom it refuses for a while. The bidder gives it away, and
/// the pods' keeper takes up what ran before and frees what ended; neither knows the other.
/// </summary>
sealed class OwnRoom
{
    const int HeldBackMost = 4096;

    readonly Dictionary<PodId, Instant> heldBack = []; // looked up only
    readonly Swim members;
    NodeSettings? followed;

    public OwnRoom(NodeConfig config, PlacedPods placed, Swim members)
    {
        this.members = members;
        Books = new Books(config.Card.Allocatable, placed, config.Card.Id);
        Load = new OwnLoad(Books);
        Failures = new StartFailures(Books);
        Capacity = new CapacityAnnouncer(config.Card.Name, members, Books, Load);
    }

    public Books Books { get; }

    public OwnLoad Load { get; }

    public StartFailures Failures { get; }

    public RunTimes RunTimes { get; } = new();

    /// <summary>Its peers have seen this node's process end every few seconds, and the host app's code with it.</summary>
    public bool KeepsRestarting { get; set; }

    public JobLoad Jobs => field ??= new JobLoad(Books);

    /// <summary>What this node tells of its room, and what keeps it from bidding.</summary>
    public CapacityAnnouncer Capacity { get; }

    /// <summary>How many pods have given their room back.</summary>
    public long Frees { get; private set; }

    /// <summary>Runs that this node stopped in order to move them, and since when <see cref="Precedence"/> has kept their room.</summary>
    public Dictionary<PodRun, Instant?> Moving { get; } = [];

    /// <summary>Room that others are to make.</summary>
    public PreemptionCommands Preemptions { get; } = new();

    /// <summary>Takes in what the node's metadata offers now, and the extended resources that clients wrote to its status.</summary>
    public void Follow(NodeSettings settings, Turn turn)
    {
        if (ReferenceEquals(settings, followed)) return;
        followed = settings;
        var declared = members.Find(members.Self)!.Card.Allocatable;
        var offered = declared with { Extended = settings.Extended ?? declared.Extended };
        if (offered == Books.Allocatable) return;
        Books.SetAllocatable(offered);
        Capacity.Changed(turn);
    }

    public bool Has(PodRun run) => Books.Find(run) is not null;

    /// <summary>Which of this node's devices the pod has, as <see cref="Devices.NamesOf"/> writes them; empty for none.</summary>
    public string DevicesOf(PodRun run) => GrantOf(run) is { } grant ? Books.Allocatable.Devices.NamesOf(grant) : "";

    public DeviceGrant? GrantOf(PodRun run) => Books.Find(run)?.Devices;

    /// <summary>It is admitted to room that others still have.</summary>
    public bool IsAwaited(PodRun run) => Books.Find(run) is { WaitsFor.Count: > 0 };

    /// <summary>
    /// Counts a pod that runs here, or is to, without a bid of this life. False when it is only to run and there is no room.
    /// </summary>
    /// <param name="runs">It runs already, so it counts whether there is room or not.</param>
    /// <param name="devices">Those that its admission tells, which it keeps.</param>
    public bool Adopt(PodRun run, PodTemplate template, bool runs, Turn turn, DeviceGrant? devices = null)
    {
        if (Has(run)) return true;
        if (!runs && !ResourceFilter.Fits(template, Books.Free)) return false;
        if (!runs && devices is { } grant && template.Device is { } request && !Books.Free.Devices.Have(grant, request)) return false;
        var claim = Books.Admit(run, template, checkRoom: !runs, template.Device is null ? null : devices);
        claim.IsDurable = true;
        claim.Since = turn.Now.Wall;
        Capacity.Changed(turn);
        return true;
    }

    /// <summary>A running pod, which has no devices, requests something else from now on.</summary>
    public void Resize(PodRun run, PodTemplate template, Turn turn)
    {
        Books.Remove(run);
        Adopt(run, template, runs: true, turn);
    }

    /// <summary>It is being ended: its room is free before long.</summary>
    public void Leaves(PodRun run)
    {
        if (Books.Find(run) is { } claim) claim.IsLeaving = true;
    }

    /// <summary>Takes a pod of which nothing is left out of the books.</summary>
    public void Free(PodRun run, Turn turn)
    {
        if (Books.Find(run) is not { } claim) return;
        Books.Remove(run);
        RunTimes.OnEnded(claim, turn.Now.Wall);
        Jobs.Forget(run);
        Failures.Forget(run);
        Frees++;
        Capacity.Changed(turn);
    }

    /// <summary>The pod was evicted from here: until then this node does not bid for it.</summary>
    public void HoldBack(PodId pod, Instant until)
    {
        if (heldBack.Count >= HeldBackMost) heldBack.Clear(); // a drain of thousands: by the end of it the cordon is known
        heldBack[pod] = until;
    }

    /// <summary>For how long this node still does not bid for it; null when it does.</summary>
    public TimeSpan? HeldBackFor(PodId pod, Instant now)
    {
        if (!heldBack.TryGetValue(pod, out var until)) return null;
        if (now < until) return until - now;
        heldBack.Remove(pod);
        return null;
    }
}
