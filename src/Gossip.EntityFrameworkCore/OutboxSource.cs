namespace Gossip.EntityFrameworkCore;

/// <summary>A context type that has an outbox. It needs no node, so that EF's design-time tools can create the context.</summary>
sealed record OutboxSource(AppContexts Contexts, TimeSpan PollInterval)
{
    public Type ContextType => Contexts.Type;

    public CommitWatcher Commits { get; } = new();

    public OutboxHealth Health { get; } = new(Contexts.Type.Name);

    /// <summary>Where the relay reads, once it has started. See <see cref="OutboxLocation"/>.</summary>
    public string? Location { get; set; }
}
