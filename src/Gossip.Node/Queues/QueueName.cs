using Gossip.Node.Queues;

namespace Gossip;

/// <summary>A <see cref="QueueName{TItem}"/> or <see cref="QueueName{TItem, TResult}"/>, for calls that take no item.</summary>
public interface IQueueName
{
    /// <summary>The queue's name, a DNS label.</summary>
    string Name { get; }
}

// Neither struct converts to a string or to the other: a call with the wrong item or result would then find another overload.

/// <summary>A queue's name and the type of its items, so that the compiler checks each enqueue and handler.</summary>
public readonly struct QueueName<TItem> : IQueueName
{
    readonly string? name;

    /// <summary>Names a queue. It need not exist yet.</summary>
    /// <param name="name">A DNS label.</param>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    public QueueName(string name)
    {
        QueueArguments.CheckQueue(name);
        this.name = name;
        QueueType<TItem>.IsDeclared = true;
    }

    /// <inheritdoc/>
    public string Name => name ?? throw new InvalidOperationException("This QueueName has no name. Create it with new(\"name\").");

    /// <summary>The queue's name.</summary>
    public override string ToString() => Name;
}

/// <summary>A queue's name and the types of its items and results, so that the compiler checks each enqueue and handler.</summary>
public readonly struct QueueName<TItem, TResult> : IQueueName
{
    readonly QueueName<TItem> items;

    /// <inheritdoc cref="QueueName{TItem}(string)"/>
    public QueueName(string name)
    {
        items = new(name);
        QueueType<TResult>.IsDeclared = true;
    }

    /// <inheritdoc/>
    public string Name => items.Name;

    /// <summary>The queue's name.</summary>
    public override string ToString() => Name;
}
