using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore;

/// <summary>A context type that has an outbox. It needs no node, so that EF's design-time tools can create the context.</summary>
/// <param name="FromFactory">Returns null if the app has registered no factory.</param>
sealed record OutboxSource(Type ContextType, TimeSpan PollInterval, Func<IServiceProvider, DbContext?> FromFactory)
{
    public CommitWatcher Commits { get; } = new();

    public OutboxHealth Health { get; } = new(ContextType.Name);

    /// <summary>Where the relay reads, once it has started. See <see cref="OutboxLocation"/>.</summary>
    public string? Location { get; set; }
}
