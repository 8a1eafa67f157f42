using Gossip.Core.Ports;
using Gossip.Core.Queues;
using Gossip.Core.State;

namespace Gossip.Core.Shutdown;

/// <summary>What a stopping host still has of one kind of data.</summary>
/// <param name="Pending">How much is on its way to other hosts. A lower number than before is progress.</param>
/// <param name="OnlyHere">How much no staying host is known to have.</param>
/// <param name="Details">The node's response, for the log.</param>
sealed record DataLeft(int Pending, int OnlyHere, Reply Details)
{
    /// <summary>Whether an exit now is a failure. A host with a data directory may keep what nobody could have taken.</summary>
    public bool IsLoss(bool hasDataDirectory) => OnlyHere > 0 && (Pending > 0 || !hasDataDirectory);
}

/// <summary>One kind of data that a stopping host passes on, and how to find out what is left of it.</summary>
interface IDataHandover
{
    static IReadOnlyList<IDataHandover> All { get; } = [new QueueItemHandover(), new StateAndInstanceHandover()];

    /// <summary>Sent when the wait begins. Its response ends the wait. If null, the wait ends when nothing is pending.</summary>
    Request? Finish { get; }

    Request Count { get; }

    TimeSpan CountInterval { get; }

    /// <summary>Reads the response to <see cref="Count"/>. Null if the node has stopped or failed.</summary>
    DataLeft? Read(Reply reply);
}

sealed class QueueItemHandover : IDataHandover
{
    public Request? Finish => null;

    public Request Count { get; } = new CountItemsLeft();

    public TimeSpan CountInterval => TimeSpan.FromMilliseconds(250);

    public DataLeft? Read(Reply reply) => reply is ItemsLeft left ? new(left.Unsent, left.Unsent + left.WithoutHost, left) : null;
}

sealed class StateAndInstanceHandover : IDataHandover
{
    public Request? Finish { get; } = new HandOverState();

    public Request Count { get; } = new CountStateLeft();

    /// <summary>A count visits every replica on the host, so it is rare.</summary>
    public TimeSpan CountInterval => TimeSpan.FromSeconds(5);

    public DataLeft? Read(Reply reply) => reply is StateLeft left ? new(left.Pending, left.OnlyHere.Count + left.Instances, left) : null;
}
