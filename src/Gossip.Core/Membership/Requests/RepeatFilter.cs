using Gossip.Core.Primitives;

namespace Gossip.Core.Membership;

/// <summary>
/// Ignores the repeats of a request while its large response may still be on its way. A busy peer repeats several times a second, and
/// a copy for each would delay the first further.
/// </summary>
sealed class RepeatFilter<TRequest> where TRequest : struct, IEquatable<TRequest>
{
    /// <summary>What a stream is sure to carry beside other transfers.</summary>
    const double BytesPerSecond = 50_000;

    static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(4);

    readonly List<(NodeAddress Peer, TRequest Request, Instant Until)> recent = [];

    public bool IsRepeat(NodeAddress peer, TRequest request, Instant now) =>
        recent.Exists(one => one.Peer == peer && now < one.Until && one.Request.Equals(request));

    public void OnResponse(NodeAddress peer, TRequest request, int bytes, Instant now)
    {
        recent.RemoveAll(one => one.Peer == peer || one.Until <= now);
        var transfer = TimeSpan.FromSeconds(bytes / BytesPerSecond);
        recent.Add((peer, request, now + (transfer < MaxWait ? transfer : MaxWait)));
    }
}
