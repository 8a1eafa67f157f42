using Gossip.Node.Queues;

namespace Gossip;

/// <summary>A <see cref="QueueName"/> with or without type arguments, for calls that take no item.</summary>
public interface IQueueName
{
    /// <summary>The queue's name, a DNS label.</summary>
    string Name { get; }
}

// No struct converts to a string or to another: a call with the wrong item or result would then find another overload.

/// <summary>The name of a queue whose jobs have no argument.</summary>
public readonly struct QueueName : IQueueName
{
    /// <summary>Such a job is stored as this item. It needs no JSON metadata from the app.</summary>
    internal const string? NoItem = null;

    readonly QueueName<string> items;

    /// <inheritdoc cref="QueueName{TItem}(string)"/>
    public QueueName(string name) => items = new(name);

    /// <inheritdoc/>
    public string Name => items.Name;

    /// <summary>The queue's name.</summary>
    public override string ToString() => Name;
}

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
