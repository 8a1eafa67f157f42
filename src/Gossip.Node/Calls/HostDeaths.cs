using System.Collections.Concurrent;
using System.Net;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;

namespace Gossip.Node.Calls;

/// <summary>A machine that loses power closes no connection, so calls learn of it from the member list. Thread-safe.</summary>
/// <param name="machineOf">See <see cref="NatCalls.MachineOf"/>.</param>
sealed class HostDeaths(TimeProvider time, Func<Member, IPEndPoint?> machineOf)
{
    static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(3);

    /// <summary>A caller may have a newer member list, in which a dead host is back. That list gets this long to arrive here.</summary>
    static readonly TimeSpan RecheckDelay = TimeSpan.FromSeconds(1);

    readonly ConcurrentDictionary<(NodeId Node, bool OutlivesNode), CancellationTokenSource> called = [];
    volatile IEnumerable<Member> latest = [];

    public CancellationToken Of(Destination server)
    {
        if (server.Node is not { } node) return default;
        if (called.TryGetValue((node, server.OutlivesNode), out var known)) return known.Token;
        var source = called.GetOrAdd((node, server.OutlivesNode), _ => new CancellationTokenSource());
        if (FindDead(node) is not null) _ = EndLateCallsAsync(node);
        return source.Token;
    }

    public Task FollowAsync(IEnumerable<Member> members)
    {
        latest = members;
        return called.IsEmpty
            ? Task.CompletedTask
            : Task.WhenAll(members.Where(member => member.State is MemberState.Dead or MemberState.Left).Select(EndCallsAsync));
    }

    Member? FindDead(NodeId node) => latest.FirstOrDefault(member => member.Id == node && member.State == MemberState.Dead);

    /// <summary>A call that begins just after the death must not wait for the next change of the member list.</summary>
    async Task EndLateCallsAsync(NodeId node)
    {
        await Task.Delay(RecheckDelay, time).ConfigureAwait(false);
        if (FindDead(node) is { } host) await EndCallsAsync(host).ConfigureAwait(false);
    }

    async Task EndCallsAsync(Member host)
    {
        called.TryRemove((host.Id, false), out var toProcess);
        called.TryRemove((host.Id, true), out var toContainers);
        if (host.State == MemberState.Left) return; // It finishes its requests.
        _ = toProcess?.CancelAsync();
        if (toContainers is null) return;
        if (machineOf(host) is not { } address || !await Dialer.RespondsAsync(address, ProbeTimeout).ConfigureAwait(false))
            await toContainers.CancelAsync().ConfigureAwait(false);
    }
}
