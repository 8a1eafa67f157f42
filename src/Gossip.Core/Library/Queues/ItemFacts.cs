using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Core.Queues;

/// <summary>An item's state as users see it. The numbers are stored.</summary>
enum ItemStage : byte { Ready, Delayed, Blocked, Running, Succeeded, Failed, Cancelled }

/// <summary>What the counts and indexes need of an item, whether it is in memory or on disk.</summary>
/// <param name="IsAwaiting">It is blocked until other jobs have succeeded.</param>
readonly record struct ItemFacts(Dot Key, int Slot, ItemStage Stage, bool IsAwaiting, int Bytes, ulong KeyHash, long Sequence)
{
    public bool IsFinal => Stage is ItemStage.Succeeded or ItemStage.Cancelled;

    public static ItemFacts Of(QueueItem item, int slot) =>
        new(item.Key, slot, item.Stage, item.IsAwaiting, item.Body.Length, item.Details.KeyHash, item.Details.Sequence);

    public static ItemFacts Of(in ItemHeader row)
    {
        var stage = row.Kind switch
        {
            BacklogKind.Ready => ItemStage.Ready,
            BacklogKind.Delayed => ItemStage.Delayed,
            BacklogKind.Dead => ItemStage.Failed,
            _ => ItemStage.Blocked,
        };
        return new ItemFacts(row.Key, row.Slot, stage, row.Kind == BacklogKind.Awaiting, row.Bytes, row.KeyHash, row.Sequence);
    }
}
