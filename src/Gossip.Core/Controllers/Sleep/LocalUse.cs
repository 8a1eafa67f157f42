using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.Turns;
using Gossip.Core.View;

namespace Gossip.Core.Sleep;

/// <summary>Tracks this node's use of each sleeper, and turns it into the node's <see cref="UseReport"/>.</summary>
/// <param name="changed">Called with a sleeper whose report may be out of date.</param>
sealed class LocalUse(Catalog catalog, SleeperViews sleepers, IMemberList members, UseReports reports, Action<ObjectName> changed)
{
    /// <summary>A node repeats its request four times a second while it holds a connection.</summary>
    static readonly TimeSpan CalledPortTimeout = TimeSpan.FromSeconds(3);

    readonly Dictionary<Uid, LocalState> local = []; // looked up only

    sealed class LocalState
    {
        public Instant? UsedAt { get; set; }
        public UseReport? Drained { get; set; }
        public SortedDictionary<ushort, Instant> CalledAt { get; } = [];
    }

    public void Forget(Uid workload) => local.Remove(workload);

    public bool IsRecent(Sleeper sleeper, Instant now) => now < StateOf(sleeper.Uid).UsedAt + sleeper.Timeout;

    public void OnSample(TrafficSampled sample, Turn turn)
    {
        foreach (var draining in sample.Routed.All.Where(one => one.State.Phase == SleepPhase.Draining))
        {
            if (catalog.Find(draining.Uid) is null) continue;
            StateOf(draining.Uid).Drained = UseReport.Drained(draining.State);
            changed(draining.Name);
        }

        // Only a held connection wakes a workload, and not what the kernel remembers of an earlier one.
        foreach (var sleeper in sample.Used.SelectMany(service => sleepers.Index.Behind(service)))
            if (sleeper.State.Phase != SleepPhase.Asleep) NoteUse(sleeper, turn);
    }

    public void Report(CatalogObject workload, bool isInUse, Turn turn)
    {
        var state = StateOf(workload.Uid);
        if (state.Drained != UseReport.Drained(workload.Sleep)) state.Drained = null;
        foreach (var (port, at) in state.CalledAt.ToArray())
            if (!isInUse || turn.Monotonic >= at + CalledPortTimeout) state.CalledAt.Remove(port);
        reports.Write(workload.Uid, members.Self, isInUse ? UseReport.InUse : state.Drained, turn, CalledPorts.Write(state.CalledAt.Keys));
    }

    public void NoteUse(Sleeper sleeper, Turn turn)
    {
        var state = StateOf(sleeper.Uid);
        state.UsedAt = turn.Monotonic;
        state.Drained = null;
        changed(sleeper.Name);
    }

    public void NoteCall(Sleeper sleeper, ushort port, Turn turn)
    {
        var called = StateOf(sleeper.Uid).CalledAt;
        if (called.Count < StartCheckTerms.MaxPorts || called.ContainsKey(port)) called[port] = turn.Monotonic;
    }

    LocalState StateOf(Uid workload) => local.TryGetValue(workload, out var state) ? state : local[workload] = new LocalState();
}
