using System.Collections.Concurrent;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;

namespace Gossip.Node.Calls;

/// <summary>A machine that loses power closes no connection, so calls learn of it from the member list. Thread-safe.</summary>
sealed class HostDeaths
{
    readonly ConcurrentDictionary<NodeId, CancellationTokenSource> called = [];

    public CancellationToken Of(NodeId host) => called.GetOrAdd(host, _ => new CancellationTokenSource()).Token;

    public void Follow(IEnumerable<Member> members)
    {
        if (called.IsEmpty) return;
        foreach (var member in members)
            if (member.State is MemberState.Dead or MemberState.Left && called.TryRemove(member.Id, out var death)
                && member.State == MemberState.Dead) _ = death.CancelAsync();
    }
}
