namespace Gossip.Node.Queues;

/// <summary>What the process knows of a payload type. Typed calls reach the node through interfaces that take only a name.</summary>
static class QueueType<T>
{
    /// <summary>A typed queue has items or results of this type, so they will be read as this type.</summary>
    public static bool IsDeclared { get; set; }
}
