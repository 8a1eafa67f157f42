using System.Text;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Instances;
using Gossip.Core.Turns;

namespace Gossip.Core.Instances;

/// <summary>Starts, stops and lists instances for the host app.</summary>
sealed class InstanceRouter(InstanceReader reader, InstanceWriter writer, KeyResolver keys, NodeId self) : INodePart
{
    static readonly Type[] requests =
    [
        typeof(StartInstance), typeof(AliasInstance), typeof(StopInstance), typeof(ListInstances), typeof(CountInstances),
        typeof(ListStoppedKeys), typeof(RestoreStoppedKey),
    ];

    static readonly Refused full = new(RefusedBecause.TooLarge,
        "the cluster has 100,000 instances, which is the limit. Stop some, or serve several keys with one instance or with shards");

    public ReadOnlySpan<Type> Questions => requests;

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        switch (question)
        {
            case StartInstance start:
                Start(id, start);
                break;
            case AliasInstance alias:
                writer.Write(alias.Id, (stored, _) => WithAlias(stored, alias.Spelling),
                    (hasChanged, later) => later.Reply(id, new InstanceWritten(hasChanged)));
                break;
            case StopInstance stop:
                keys.NeedsSpelling(stop.Id, turn, keepsSpelling =>
                    writer.Remove(stop.Id, keepsSpelling, (hasChanged, later) => later.Reply(id, new InstanceWritten(hasChanged))));
                break;
            case ListInstances list:
                turn.Reply(id, reader.List(list, turn.Monotonic));
                break;
            case ListStoppedKeys:
                turn.Reply(id, reader.ListStoppedKeys());
                break;
            case RestoreStoppedKey stopped:
                writer.RestoreKey(stopped.Set, stopped.Key, (hasChanged, later) => later.Reply(id, new InstanceWritten(hasChanged)));
                break;
            case CountInstances:
                turn.Reply(id, reader.Count(turn.Monotonic));
                break;
        }
    }

    void Start(RequestId id, StartInstance start)
    {
        var isRejected = false;
        Instance? existing = null;
        writer.Write(start.Id, Apply, (changed, later) => later.Reply(id, isRejected ? full : new InstanceWritten(changed, existing)));

        Instance? Apply(Instance? stored, Turn turn)
        {
            existing = stored;
            if (stored is not null && (start.IsRestore || start.KeepsExisting || stored.Argument.Span.SequenceEqual(start.Argument.Span)))
                return stored;
            isRejected = stored is null && writer.IsFull;
            if (isRejected) return null;
            return new Instance(start.Id, start.Key, start.Argument, writer.NextSlot(start.Id.Set))
            {
                IsIdle = start.IsRestore,
                PreferredHost = start.PrefersSelf ? self : NodeId.None,
                Alias = AliasOf(start.Spelling, start.Key),
            };
        }
    }

    static Instance? WithAlias(Instance? stored, string spelling) =>
        stored is { Alias: null } && AliasOf(spelling, stored.Key) is { } alias ? stored with { Alias = alias } : stored;

    static KeyAlias? AliasOf(string? spelling, string key)
    {
        if (spelling is null || spelling == key || Encoding.UTF8.GetByteCount(spelling) > Instance.MaxKeyBytes) return null;
        return new KeyAlias(spelling, key) is { Value: not null } alias ? alias : null;
    }
}
