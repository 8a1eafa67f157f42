using Gossip.Core.Primitives;
using Gossip.Core.State;
using Gossip.Core.Turns;

namespace Gossip.Core.Upgrades;

/// <summary>
/// Holds back the calls for states that are still in the per-key layout. It asks the voters which those are, and marks each register
/// in the partition once it has none left, so that later owners need not ask.
/// </summary>
sealed class PartitionMigration(StateOwner partition, KeyStates states, StateHost host, Action<Turn> wake) : IPartitionMigration
{
    static readonly byte[] Yes = [1];

    /// <summary>This partition's states in each register that was read. Null while it is being read.</summary>
    readonly Dictionary<ObjectName, HashSet<string>?> unmigrated = []; // looked up only
    readonly SortedDictionary<string, KeyMigration> running = new(StringComparer.Ordinal);
    string? error;

    public int Count => running.Count;

    /// <summary>Those that make progress.</summary>
    public int CountActive => running.Values.Count(migration => !migration.IsMissing);

    public IEnumerable<KeyValuePair<string, KeyMigration>> Missing => running.Where(one => one.Value.IsMissing);

    public bool IsMissing(string group) => running.GetValueOrDefault(group) is { IsMissing: true };

    public bool IsLost(string group) => running.GetValueOrDefault(group) is { IsLost: true };

    public string? WhyOf(string group) => running.GetValueOrDefault(group)?.Why ?? error;

    public bool Require(string group, bool isRestore, Turn turn)
    {
        // Only an open owner has all that its predecessors have migrated.
        Check.That(partition.IsOpen);
        var register = GroupRecords.RegisterOf(group);
        if (partition.Copy.Find(MarkerOf(register)) is not null) return true;
        if (unmigrated.TryAdd(register, null)) Read(register, turn);
        if (unmigrated.GetValueOrDefault(register) is not { } left) return false;
        if (!left.Contains(group)) return true;

        Begin(group, turn);
        running[group].IsAwaited = true;
        running[group].IsRestored |= isRestore;
        return false;
    }

    /// <returns>False if it has begun already.</returns>
    public bool Begin(string group, Turn turn)
    {
        if (running.ContainsKey(group)) return false;
        running[group] = new KeyMigration(group, partition, states, host, wake);
        wake(turn);
        return true;
    }

    public void Flush(Turn turn)
    {
        if (running.Count == 0) return;
        foreach (var (group, migration) in running.ToArray())
        {
            migration.Flush(turn);
            if (!migration.IsDone) continue;

            running.Remove(group);
            var register = GroupRecords.RegisterOf(group);
            if (unmigrated.GetValueOrDefault(register) is { } left && left.Remove(group) && left.Count == 0) Mark(register, turn);
        }
    }

    public void Cancel()
    {
        foreach (var migration in running.Values) migration.Cancel();
        running.Clear();
    }

    void Read(ObjectName register, Turn turn) => host.Records.Read(register, turn, (table, failure, later) =>
    {
        error = failure;
        if (failure is not null)
        {
            // The next tick asks again.
            unmigrated.Remove(register);
            return;
        }

        HashSet<string> left = [.. table.Records.Keys.Where(Partitions.Includes).Where(group => Partitions.Of(group) == partition.Group)];
        unmigrated[register] = left;
        if (left.Count == 0) Mark(register, later);
        wake(later);
    });

    void Mark(ObjectName register, Turn turn) => partition.Submit(() =>
    {
        partition.Append([new StateEntry(MarkerOf(register), Yes)]);
        return StateResult.Empty;
    }, turn, (_, _) => { });

    static string MarkerOf(ObjectName register) => Partitions.MarkerPrefix + register.Name;
}
