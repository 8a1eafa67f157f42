using System.Globalization;
using Gossip.Core.Kinds;
using Gossip.Core.Locks;
using Gossip.Core.Primitives;
using Gossip.Core.Registers;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.State;

/// <summary>The registers of all <see cref="GroupRecord"/>s. Up to 64 shards share one, and their changes share its writes.</summary>
sealed class GroupRecords(TextRegisters registers, Catalog objects)
{
    const string Prefix = "gossip-state.";
    const int ShardsPerRegister = 64;

    /// <summary>A quarter of a cluster's registers. Each has room for 120 to 200 records, by the length of the hosts' names.</summary>
    const ulong InstanceRegisters = 1024;

    /// <param name="Change">Returns null to write nothing. It may be called several times.</param>
    /// <param name="Done">Given the stored record, or why the voters did not decide.</param>
    sealed record Pending(string Group, Func<GroupRecord, GroupRecord?> Change, Action<GroupRecord, string?, Turn> Done);

    /// <summary>Of each register with an open update: the changes for the next.</summary>
    readonly Dictionary<ObjectName, List<Pending>> waiting = [];
    readonly Dictionary<ObjectName, (Uid Row, uint Version, SortedDictionary<string, GroupRecord> Records)> parsed = [];

    /// <summary>The groups that have ever been opened.</summary>
    public IEnumerable<KeyValuePair<string, GroupRecord>> Copies() =>
        objects.Between(NameOf(""), NameOf("~")).Select(held => held.Name).Distinct().SelectMany(CopiesIn);

    public static bool IsRegister(ObjectName name) =>
        name.Name.StartsWith(Prefix, StringComparison.Ordinal) && name == NameOf(name.Name[Prefix.Length..]);

    /// <summary>From this node's gossiped copy, which can lag.</summary>
    public SortedDictionary<string, GroupRecord> CopiesIn(ObjectName register)
    {
        var (row, version) = (objects.Find(register)?.Uid ?? Uid.None, registers.CopyVersion(register));
        if (!parsed.TryGetValue(register, out var known) || (known.Row, known.Version) != (row, version))
            parsed[register] = known = (row, version, GroupRecord.ReadAll(registers.Copy(register).Text));
        return known.Records;
    }

    public GroupRecord? Copy(string group) => CopiesIn(RegisterOf(group)).GetValueOrDefault(group);

    public void Update(string group, Func<GroupRecord, GroupRecord?> change, Turn turn, Action<GroupRecord, string?, Turn> done)
    {
        var (register, pending) = (RegisterOf(group), new Pending(group, change, done));
        if (waiting.TryGetValue(register, out var next)) next.Add(pending);
        else Write(register, [pending], turn);
    }

    void Write(ObjectName register, List<Pending> batch, Turn turn)
    {
        waiting[register] = [];
        registers.Update(register, (text, _) =>
        {
            var (records, hasChanged) = (GroupRecord.ReadAll(text), false);
            foreach (var (group, change, _) in batch)
                if (change(records.GetValueOrDefault(group, GroupRecord.None)) is { } changed)
                    (records[group], hasChanged) = (changed, true);
            return hasChanged ? string.Join('\n', records.Select(record => record.Value.ToLine(record.Key))) : null;
        }, turn, (result, later) =>
        {
            var records = GroupRecord.ReadAll(result.Text);
            foreach (var (group, _, done) in batch) done(records.GetValueOrDefault(group, GroupRecord.None), result.Error, later);
            waiting.Remove(register, out var next);
            if (next!.Count > 0) Write(register, next, later);
        });
    }

    static ObjectName RegisterOf(string group) => NameOf(group.Split('/') switch
    {
        [_, var set, var shard] when int.TryParse(shard, NumberStyles.None, CultureInfo.InvariantCulture, out var index) =>
            string.Create(CultureInfo.InvariantCulture, $"{set}.{index / ShardsPerRegister}"),
        ["instance", var hash] => string.Create(CultureInfo.InvariantCulture, $"instances.r{StableHash.Of(hash) % InstanceRegisters}"),
        _ => group[LockNames.Singleton.Length..],
    });

    /// <summary>Outside the namespaces that users edit.</summary>
    static ObjectName NameOf(string name) => new(LeaseKind.Kind, "kube-system", Prefix + name);
}
