using Gossip.Node.State;
using Microsoft.Extensions.Logging;

namespace Gossip;

/// <summary>What one run of an instance is given. Tests may create their own.</summary>
public sealed class InstanceContext
{
    /// <summary>As in <c>AddInstances</c>.</summary>
    public required string Name { get; init; }

    /// <summary>As it was started.</summary>
    public required string Key { get; init; }

    /// <summary>Greater than that of the key's earlier runs if it is <see cref="InstanceOptions.Exclusive"/>; else 0.</summary>
    public long FencingToken { get; init; }

    /// <summary>The host's name in the cluster.</summary>
    public required string Node { get; init; }

    /// <summary>A scope of the app's services, which ends with the run.</summary>
    public required IServiceProvider Services { get; init; }

    /// <summary>Of the category <c>Gossip.Instance.NAME</c>.</summary>
    public required ILogger Logger { get; init; }

    /// <summary>
    /// What the key keeps from run to run, if it is <see cref="InstanceOptions.Exclusive"/>. In a context that a test creates, it starts
    /// empty and is kept in memory.
    /// </summary>
    public IDurableState State { get => field ??= DurableState.InMemory(); init; }

    internal Action<InstanceContext>? OnReady { get; init; }

    internal object? Attached { get; private set; }

    /// <summary>
    /// Gives this run's endpoints an object, which they get with <c>GetInstance&lt;T&gt;</c> of Gossip.AspNetCore. Call it before the run
    /// is ready. Requests use the object concurrently, and nothing disposes it.
    /// </summary>
    public void Attach(object value) => Attached = value ?? throw new ArgumentNullException(nameof(value));

    /// <summary>Lets requests for the key come. See <see cref="InstanceOptions.WaitForReady"/>.</summary>
    public void SetReady() => OnReady?.Invoke(this);
}
