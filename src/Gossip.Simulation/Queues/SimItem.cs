using Gossip.Core.Primitives;
using Gossip.Core.Queues;

namespace Gossip.Simulation.Queues;

/// <summary>What a simulated user enqueues under one id, and what became of it.</summary>
internal sealed class SimItem(string queue, int number)
{
    public string Queue => queue;

    public string Id { get; } = FormattableString.Invariant($"item-{number}");

    public byte[] Payload => BitConverter.GetBytes(number);

    public byte[] Result => BitConverter.GetBytes(~number);

    public required TimeSpan EnqueuedAt { get; init; }

    public required TimeSpan Delay { get; init; }

    public required TimeSpan Duration { get; init; }

    /// <summary>How many of its attempts fail.</summary>
    public required int Failures { get; init; }

    /// <summary>Its user's key, its priority, and the reference to its <see cref="Parent"/>.</summary>
    public JobDetails Details { get; set; } = JobDetails.None;

    /// <summary>The item that must succeed first.</summary>
    public SimItem? Parent { get; set; }

    /// <summary>The last item with its user's key that was acknowledged before this one was enqueued.</summary>
    public SimItem? Predecessor { get; set; }

    public bool SharesKeyWith(SimItem other) => other != this && other.Queue == Queue && other.Details.KeyHash == Details.KeyHash;

    public JobRef RefTo(Dot key) => new(Queue, Id, key, Details.SlotOf(Id));

    /// <summary>The keys that enqueues were acknowledged with.</summary>
    public SortedSet<Dot> Keys { get; } = [];

    /// <summary>How each key ended, as a waiting user was told. Null if the outcome had expired.</summary>
    public Dictionary<Dot, ItemState?> Outcomes { get; } = [];

    public int Starts { get; set; }

    public int Successes { get; set; }

    public int FailedRuns { get; set; }

    public TimeSpan FailedAt { get; set; }

    public bool IsCancelRequested { get; set; }

    public bool MayBeCancelled => IsCancelRequested || Parent is { IsCancelRequested: true };

    /// <summary>When a cancellation was acknowledged.</summary>
    public TimeSpan? CancelledAt { get; set; }
}
