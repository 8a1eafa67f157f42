using Gossip.Core.Ports;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Instances;
using Gossip.Core.Turns;

namespace Gossip.Core.Instances;

/// <summary>Serves the host app's requests about instances.</summary>
sealed class InstanceRouter(SlotTable slots, InstanceReader reader, InstanceWriter writer, IdleInstances idle) : INodePart
{
    static readonly Type[] requests =
    [
        typeof(StartInstance), typeof(StopInstance), typeof(FindInstance), typeof(BeginInstanceUse), typeof(EndInstanceUse),
        typeof(ListInstances), typeof(CountInstances),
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
            case StopInstance stop:
                writer.Write(stop.Id, (_, _) => null, (hasChanged, later) => later.Reply(id, new InstanceWritten(hasChanged)));
                break;
            case FindInstance find:
                turn.Reply(id, Find(find.Id, turn));
                break;
            case BeginInstanceUse begin:
                idle.CountRequest(begin.Id, 1, turn);
                turn.Reply(id, Find(begin.Id, turn));
                break;
            case EndInstanceUse end:
                idle.CountRequest(end.Id, -1, turn);
                turn.Reply(id, Find(end.Id, turn));
                break;
            case ListInstances list:
                turn.Reply(id, reader.List(list, turn.Monotonic));
                break;
            case CountInstances:
                turn.Reply(id, reader.Count(turn.Monotonic));
                break;
        }
    }

    void Start(RequestId id, StartInstance start)
    {
        var isRejected = false;
        writer.Write(start.Id, Apply, (hasChanged, later) => later.Reply(id, isRejected ? full : new InstanceWritten(hasChanged)));

        Instance? Apply(Instance? stored, Turn turn)
        {
            if (stored is not null && (start.IsRestore || stored.Argument.Span.SequenceEqual(start.Argument.Span))) return stored;
            isRejected = stored is null && writer.IsFull;
            if (isRejected) return null;
            return new Instance(start.Id, start.Key, start.Argument, writer.NextSlot(start.Id.Set)) { IsIdle = start.IsRestore };
        }
    }

    InstanceFound Find(InstanceId id, Turn turn)
    {
        if (slots.Instances.Find(id) is not { } instance)
            return new InstanceFound(null, false, slots.Instances.FindSet(id.Set) is not null || slots.Instances.Of(id.Set).Any());
        var status = reader.StatusOf(instance, turn.Monotonic);
        return new InstanceFound(status, status.Phase == InstancePhase.Running && idle.StaysAwake(instance), IsKnownSet: true);
    }
}
