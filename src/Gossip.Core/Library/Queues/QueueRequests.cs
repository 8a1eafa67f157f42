using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Core.Queues;

/// <summary>This host has a handler for the queue. Items arrive as <see cref="RunItem"/>.</summary>
sealed record ServeQueue(string Queue, int Concurrency, QueuePolicy Policy) : DisklessRequest
{
    public RunCost Cost { get; init; } = RunCost.OneRun;

    /// <summary>Among this host's queues, the highest gets a free slot first.</summary>
    public int Priority { get; init; }
}

/// <summary>Sets <see cref="RunBudget.MaxRuns"/>.</summary>
sealed record LimitRuns(int? Max) : DisklessRequest;

/// <summary>A run has ended, or reports progress. The report's version is filled in by the node.</summary>
sealed record EndRun(string Queue, RunReport Report) : DisklessRequest;

/// <summary>Answered by <see cref="QueueReply"/>. The node fills in the ticket, and an empty id of a new item.</summary>
sealed record CallQueue(string Queue, QueueCall Call) : DisklessRequest;

/// <summary>The caller no longer waits for that very request.</summary>
sealed record AbandonCall(CallQueue Request) : DisklessRequest;

/// <summary>Answered when a stopping node has nothing that other live hosts still need.</summary>
sealed record HandOverQueues : DisklessRequest;

/// <summary>Answered at once by <see cref="ItemsLeft"/>.</summary>
sealed record CountItemsLeft : DisklessRequest;

/// <summary>Lets a stopping host run a queue's items while its own app waits for a result. It may have the only handler.</summary>
sealed record ServeWaitingCallers(bool IsOn) : DisklessRequest;

sealed record QueueAccepted : Reply
{
    public static QueueAccepted Instance { get; } = new();
}

sealed record QueueReply(string Id, QueueResult Result) : Reply;

/// <summary>Unfinished items of which no host that stays is known to have a copy.</summary>
/// <param name="Unsent">Their handover is under way.</param>
/// <param name="WithoutHost">No such host exists.</param>
sealed record ItemsLeft(int Unsent, int WithoutHost) : Reply;

sealed record RunItem(string Queue, QueueItem Item) : HostEvent;

sealed record CancelRun(string Queue, Dot Key) : HostEvent;

/// <summary>Only owners count, so the sum over all hosts is right.</summary>
sealed record QueueCounted(string Queue, int Depth, int DeadLetters) : HostEvent;

/// <summary>A host's part in a queue. Only an owner has counts, of its own shards.</summary>
/// <param name="Waiting">Items that are due.</param>
readonly record struct QueueInfo(string Name, bool HasHandler, bool IsOwner, int Waiting, int Delayed, int Running, int Failed)
{
    /// <summary>The items that this host's own handler runs.</summary>
    public int RunningHere { get; init; }
}
