using System.Globalization;
using Gossip.Core.Kinds;
using Gossip.Core.Locks;
using Gossip.Core.Primitives;
using Gossip.Core.Registers;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.State;

/// <param name="Change">Returns null to write nothing, and <see cref="GroupRecord.None"/> to delete. It may run several times.</param>
/// <param name="Done">Given the stored record, or why the voters did not decide.</param>
sealed record RecordUpdate(string Group, Func<GroupRecord, GroupRecord?> Change, Action<GroupRecord, string?, Turn> Done);

/// <summary>The registers of all <see cref="GroupRecord"/>s. Unmigrated states share registers, and so share writes.</summary>
sealed class GroupRecords(TextRegisters registers, Catalog objects)
{
    public const string Full = "too many keys have state. Call DeleteAsync for those that are not needed, or shorten the hosts' names";

    /// <summary>The rest is for the Lease around it.</summary>
    const int MaxTextBytes = RegisterState.ValueMost - 160;

    const string Prefix = "gossip-state.";
    const int ShardsPerRegister = 64;

    /// <summary>A quarter of a cluster's registers. Each has room for 120 to 200 records, by the length of the hosts' names.</summary>
    const ulong InstanceRegisters = 1024;

    static readonly ObjectName[] InstanceNames =
        [.. Enumerable.Range(0, (int)InstanceRegisters).Select(number => NameOf(FormattableString.Invariant($"instances.r{number}")))];

    static readonly ObjectName[] PartitionNames =
        [.. Enumerable.Range(0, Partitions.ForInstances).Select(number => NameOf(FormattableString.Invariant($"partitions.r{number}")))];

    /// <summary>Of each register with an open update: the changes for the next.</summary>
    readonly Dictionary<ObjectName, List<RecordUpdate>> waiting = [];
    readonly Dictionary<ObjectName, (Uid Row, uint Version, RecordTable Table)> parsed = [];

    /// <summary>Each call to a partition looks up its record.</summary>
    readonly Dictionary<string, ObjectName> partitionRegisters = new(StringComparer.Ordinal);

    public IEnumerable<ObjectName> Registers => objects.Between(NameOf(""), NameOf("~")).Select(held => held.Name).Distinct();

    /// <summary>The groups that have been opened, and not deleted.</summary>
    public IEnumerable<KeyValuePair<string, GroupRecord>> Copies() => Registers.SelectMany(register => CopiesIn(register).Records);

    public static bool IsRegister(ObjectName name) =>
        name.Name.StartsWith(Prefix, StringComparison.Ordinal) && name == NameOf(name.Name[Prefix.Length..]);

    /// <summary>From this node's gossiped copy, which can lag.</summary>
    public RecordTable CopiesIn(ObjectName register)
    {
        var (row, version) = objects.Find(register) is { } copy ? (copy.Uid, copy.Count) : (Uid.None, 0);
        if (!parsed.TryGetValue(register, out var known) || (known.Row, known.Version) != (row, version))
            parsed[register] = known = (row, version, RecordTable.Parse(registers.Copy(register).Text));
        return known.Table;
    }

    public GroupRecord? Copy(string group)
    {
        if (!Partitions.IsPartition(group)) return CopiesIn(RegisterOf(group)).Records.GetValueOrDefault(group);
        if (!partitionRegisters.TryGetValue(group, out var register)) partitionRegisters[group] = register = RegisterOf(group);
        return CopiesIn(register).Records.GetValueOrDefault(group);
    }

    public void Update(string group, Func<GroupRecord, GroupRecord?> change, Turn turn, Action<GroupRecord, string?, Turn> done)
    {
        var register = RegisterOf(group);
        var update = new RecordUpdate(group, change, done);
        if (waiting.TryGetValue(register, out var next)) next.Add(update);
        else Write(register, [update], turn);
    }

    /// <summary>As the voters have it.</summary>
    /// <param name="done">Given the records, or why the voters did not respond.</param>
    public void Read(ObjectName register, Turn turn, Action<RecordTable, string?, Turn> done) =>
        registers.Update(register, (_, _) => null, turn, (result, later) => done(RecordTable.Parse(result.Text), result.Error, later));

    void Write(ObjectName register, List<RecordUpdate> batch, Turn turn)
    {
        waiting[register] = [];
        HashSet<RecordUpdate> rejected = []; // looked up only
        registers.Update(register, (text, now) =>
        {
            rejected.Clear();
            var changed = Apply(text, batch, now.Wall);
            if (Fits(changed, text)) return changed;

            changed = null;
            foreach (var update in batch)
            {
                var next = Apply(changed ?? text, [update], now.Wall);
                if (Fits(next, text)) changed = next ?? changed;
                else rejected.Add(update);
            }
            return changed;
        }, turn, (result, later) =>
        {
            var table = RecordTable.Parse(result.Text);
            foreach (var update in batch) update.Done(table[update.Group], rejected.Contains(update) ? Full : result.Error, later);
            waiting.Remove(register, out var next);
            if (next!.Count > 0) Write(register, next, later);
        });
    }

    /// <returns>Null if nothing changes.</returns>
    static string? Apply(string? text, List<RecordUpdate> batch, WallTime now)
    {
        var table = RecordTable.Parse(text);
        var hasChanged = false;
        foreach (var (group, change, _) in batch)
        {
            if (change(table[group]) is not { } changed) continue;
            table.Set(group, changed, now);
            hasChanged = true;
        }
        return hasChanged ? table.ToString() : null;
    }

    /// <summary>A line break takes two bytes in JSON.</summary>
    static bool Fits(string? text, string? before) =>
        text is null || text.Length <= before?.Length || text.Length + text.AsSpan().Count('\n') <= MaxTextBytes;

    public static ObjectName RegisterOf(string group)
    {
        if (Partitions.IsPartition(group)) return PartitionRegisterOf(group);
        if (LockNames.IsOfInstance(group) && group.AsSpan().Count('/') == 1)
            return InstanceNames[StableHash.Of(group.AsSpan(LockNames.Instance.Length)) % InstanceRegisters];
        return NameOf(group.Split('/') switch
        {
            [_, var set, var shard] when int.TryParse(shard, NumberStyles.None, CultureInfo.InvariantCulture, out var index) =>
                string.Create(CultureInfo.InvariantCulture, $"{set}.{index / ShardsPerRegister}"),
            _ => group[(group.IndexOf('/', StringComparison.Ordinal) + 1)..],
        });
    }

    /// <summary>What ranks the hosts for a group's copies. The instances of one register go to the same ones, and move together.</summary>
    public static string PlacementKey(string group) => LockNames.IsOfInstance(group) ? RegisterOf(group).Name : group;

    /// <summary>Each has its own, because a busy owner would lose every race for a shared one.</summary>
    static ObjectName PartitionRegisterOf(string partition)
    {
        var number = Partitions.NumberOf(partition);
        return Partitions.SetOf(partition) is { } set
            ? NameOf(FormattableString.Invariant($"{set}.p{number}"))
            : PartitionNames[number % Partitions.ForInstances];
    }

    /// <summary>Outside the namespaces that users edit.</summary>
    static ObjectName NameOf(string name) => new(LeaseKind.Kind, "kube-system", Prefix + name);
}
