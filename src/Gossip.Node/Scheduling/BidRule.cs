using Gossip.Node.Queues;

namespace Gossip.Node.Scheduling;

/// <summary>What a rule judges.</summary>
/// <param name="Key">A pod's id or an instance's key. Empty for a warm pod.</param>
/// <param name="Argument">As JSON, which <paramref name="Json"/> reads.</param>
sealed record BidSubject(string Key, ReadOnlyMemory<byte> Argument, QueueJson Json);

/// <summary>One rule of a kind of pods, or of instances.</summary>
/// <param name="services">Of a scope that lasts for this call.</param>
delegate Task<Bid> BidRule(BidSubject subject, IServiceProvider services, CancellationToken cancel);

/// <summary>The rules of one kind of pods, or of one name of instances.</summary>
sealed class BidRules
{
    static readonly TimeSpan MaxTimeout = TimeSpan.FromMinutes(1);

    public List<BidRule> All { get; } = [];

    public TimeSpan Timeout
    {
        get;
        set
        {
            ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(value, TimeSpan.Zero, "timeout");
            ArgumentOutOfRangeException.ThrowIfGreaterThan(value, MaxTimeout, "timeout");
            field = value;
        }
    } = TimeSpan.FromSeconds(1);
}
