using Gossip.Core.Groups;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.State;

/// <summary>Opens the states of one register and closes them again, which replaces their copies. All share two writes.</summary>
sealed class RegisterRepair
{
    /// <summary>One large or missing state must not hold up the others.</summary>
    static readonly TimeSpan MaxBatchDelay = TimeSpan.FromSeconds(2);

    readonly StateHost host;
    readonly List<StateOwner> owners = [];
    readonly HashSet<StateOwner> dirty = []; // looked up only
    readonly List<RecordUpdate> batch = [];
    Instant? batchSince;

    public RegisterRepair(ObjectName register, List<string> groups, StateHost host, Action<Turn> wake, Turn turn)
    {
        Register = register;
        this.host = host;
        var table = host.Records.CopiesIn(register);
        foreach (var group in groups)
            owners.Add(new StateOwner(group, token: null, GroupRules.None, host, Wake, new RepairTerms(table[group].Epoch, batch)));
        foreach (var owner in owners) owner.Open(turn);

        void Wake(StateOwner owner, Turn later)
        {
            dirty.Add(owner);
            wake(later);
        }
    }

    public ObjectName Register { get; }

    /// <summary>The states that it is still working on.</summary>
    public int Count => owners.Count;

    /// <param name="onStuck">Given each state that it gives up.</param>
    public void Flush(bool isTick, Action<StateOwner> onStuck, Turn turn)
    {
        foreach (var owner in owners)
        {
            if (!dirty.Remove(owner) && !isTick) continue;
            if (!owner.IsOpen) owner.Flush(turn);
            if (owner.IsStuck) onStuck(owner);
            if (owner.IsOpen || owner.IsStuck) owner.Close(turn);
        }
        owners.RemoveAll(owner => owner.Stage == OwnerStage.Closed);

        if (batch.Count == 0) return;
        batchSince ??= turn.Monotonic;
        if (batch.Count < owners.Count && turn.Monotonic < batchSince + MaxBatchDelay) return;
        host.Records.Update(Register, [.. batch], turn);
        batch.Clear();
        batchSince = null;
    }

    public void Cancel(Turn turn)
    {
        foreach (var owner in owners) owner.Close(turn);
    }
}
