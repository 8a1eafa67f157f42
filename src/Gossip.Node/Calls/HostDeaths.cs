using System.Collections.Concurrent;
using System.Net;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Node.Transport;

namespace Gossip.Node.Calls;

/// <summary>A machine that loses power closes no connection, so calls learn of it from the member list. Thread-safe.</summary>
sealed class HostDeaths
{
    static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(3);

    readonly ConcurrentDictionary<(NodeId Node, bool OutlivesNode), CancellationTokenSource> called = [];

    public CancellationToken Of(Destination server) =>
        server.Node is { } node ? called.GetOrAdd((node, server.OutlivesNode), _ => new CancellationTokenSource()).Token : default;

    public Task FollowAsync(IEnumerable<Member> members) => called.IsEmpty
        ? Task.CompletedTask
        : Task.WhenAll(members.Where(member => member.State is MemberState.Dead or MemberState.Left).Select(EndCallsAsync));

    async Task EndCallsAsync(Member host)
    {
        called.TryRemove((host.Id, false), out var toProcess);
        called.TryRemove((host.Id, true), out var toContainers);
        if (host.State == MemberState.Left) return; // It finishes its requests.
        _ = toProcess?.CancelAsync();
        var address = new IPEndPoint(host.Address.ToIPAddress(), host.Address.Port);
        if (toContainers is not null && !await Dialer.RespondsAsync(address, ProbeTimeout).ConfigureAwait(false))
            await toContainers.CancelAsync().ConfigureAwait(false);
    }
}
