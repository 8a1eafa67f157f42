using Gossip.Core.Primitives;

namespace Gossip.Core.Volumes;

/// <summary>An operator's wish that a volume goes to another node. It lasts while their command repeats it.</summary>
sealed class MoveWish(string node, Instant now)
{
    static readonly TimeSpan Lapse = TimeSpan.FromSeconds(2), StartTimeout = TimeSpan.FromSeconds(10);

    Instant repeatedAt = now, progressAt = now;

    public string Node => node;

    /// <summary>Why the node failed as a replica; null if it did not.</summary>
    public string? Failure { get; set; }

    public bool HasLapsed(Instant at) => at > repeatedAt + Lapse;

    public void OnProgress(Instant at) => progressAt = at;

    /// <returns>Why the move has failed; null while it goes on.</returns>
    public string? Repeat(Instant at)
    {
        repeatedAt = at;
        return Failure ?? (at > progressAt + StartTimeout
            ? $"node {node} cannot take the volume: check that it runs, and run 'gossip doctor' there"
            : null);
    }
}
