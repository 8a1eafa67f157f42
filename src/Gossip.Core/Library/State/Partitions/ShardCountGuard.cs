using Gossip.Core.Locks;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Registers;
using Gossip.Core.Replication;
using Gossip.Core.Shards;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Upgrades;

namespace Gossip.Core.State;

/// <summary>Reads and writes the counts of shard sets, and notices when this host's count may hide state. (protocols/shards.md)</summary>
sealed class ShardCountGuard(ShardController shards, ShardCounts counts, TextRegisters registers, GroupRecords records, Catalog objects)
    : INodePart, IRowObserver
{
    /// <summary>The stored count for which each set's doubt was last signalled.</summary>
    readonly Dictionary<string, ShardCount?> signalled = new(StringComparer.Ordinal); // looked up only

    readonly Dictionary<string, bool> startedInDoubt = new(StringComparer.Ordinal); // looked up only

    int checkedSets;
    bool isSynced, isDirty;

    public ReadOnlySpan<Type> Questions => new[] { typeof(ReadShardCount), typeof(WriteShardCount) };

    public void OnSynced(Turn turn)
    {
        isSynced = isDirty = true;
        OnSettled(turn);
    }

    public void OnRow(in RowChange change, Turn turn)
    {
        if (change.Kind != RowKind.Object || (change.After ?? change.Before)?[Fields.Strong] is null) return;

        // The name of a deleted object is not known any more.
        var name = objects.Find(change.Uid)?.Name;
        var isCount = name is not { } register || ShardCounts.IsRegister(register);
        if (isCount) shards.OnCountChanged(turn);
        isDirty |= isCount || (change.Before is null && GroupRecords.IsRegister(name!.Value));
    }

    public void OnSettled(Turn turn)
    {
        if (!isSynced || (!isDirty && checkedSets == shards.DeclaredCount)) return;
        isDirty = false;
        checkedSets = shards.DeclaredCount;
        foreach (var (name, layout) in shards.Declared.Where(set => set.Layout.IsExclusive))
        {
            var stored = counts.Of(name);
            var isInDoubt = stored is null ? GroupsOf(name).Any() : !stored.Value.Is(layout.Count);
            startedInDoubt.TryAdd(name, isInDoubt);
            if (!isInDoubt) signalled.Remove(name);
            else if (!signalled.TryGetValue(name, out var last) || last != stored)
            {
                signalled[name] = stored;
                turn.Signal(new ShardCountInDoubt(name));
            }
        }
    }

    public void CheckHealth(List<HealthProblem> problems, Now now)
    {
        foreach (var (name, layout) in shards.Declared.Where(set => !counts.Allows(set.Name, set.Layout)))
            problems.Add(new HealthProblem("ShardCountRejected", counts.Of(name)!.Value.Explain(name, layout.Count))
            {
                // A deploy of a wrong count then stops. Hosts that a sound deploy has overtaken stay ready.
                FailsReadiness = startedInDoubt.GetValueOrDefault(name, true),
            });
    }

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        switch (question)
        {
            case ReadShardCount { FromVoters: false } read:
                turn.Reply(id, new ShardCountKnown(counts.Of(read.Name)));
                break;
            case ReadShardCount read:
                Update(id, read.Name, _ => null, turn);
                break;
            case WriteShardCount write:
                Update(id, write.Name, stored => stored == write.Expected && stored != write.Count ? write.Count : null, turn);
                break;
        }
    }

    void Update(RequestId id, string set, Func<ShardCount?, ShardCount?> change, Turn turn) =>
        registers.Update(ShardCounts.RegisterOf(set), (text, _) => change(ShardCount.Parse(text))?.ToString(), turn, (result, later) =>
            later.Reply(id, result.Error is { } error ? new StateFailed(StateFailure.Unavailable, error) : Describe(set, result.Text)));

    ShardCountKnown Describe(string set, string? stored) => new(ShardCount.Parse(stored))
    {
        Groups = [.. GroupsOf(set)],
        InUse = CountInUse(set),
        Declared = shards.List().FirstOrDefault(one => one.Name == set && one.Layout.IsExclusive)?.Layout.Count,
    };

    IEnumerable<string> GroupsOf(string set) =>
        records.Copies().Select(record => record.Key).Where(group => Partitions.DeclarationOf(group) == LockNames.Shard + set);

    int? CountInUse(string set) => shards.Reports().Where(one => !Gates.StoresShardCounts(one.Host.Release))
        .SelectMany(one => one.Report.Sets).Where(hosted => hosted.Name == set && hosted.Layout.IsExclusive)
        .OrderByDescending(hosted => hosted.RunsAny).Select(hosted => (int?)hosted.Layout.Count).FirstOrDefault();
}
