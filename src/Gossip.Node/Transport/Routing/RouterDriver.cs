using Gossip.Core.Membership;
using Gossip.Core.Primitives;

namespace Gossip.Node.Transport.Routing;

/// <summary>Runs a transport's <see cref="Router"/>: its lock, its timer, and the keep-alives of a node behind NAT.</summary>
sealed class RouterDriver : IRouterEffects, IAsyncDisposable
{
    static readonly TimeSpan MemberPoll = TimeSpan.FromSeconds(1);

    readonly NetworkTransport transport;
    readonly Timer tick;
    readonly CancellationTokenSource stop = new();
    Router? router;
    bool isKeepingAlive;

    public RouterDriver(NetworkTransport transport)
    {
        this.transport = transport;
        tick = new Timer(_ =>
        {
            lock (Gate) Router.Tick(Environment.TickCount64);
        });
    }

    /// <inheritdoc cref="IRouterEffects.MappingChanged"/>
    public Action<NodeAddress>? OnMappingChanged { private get; init; }

    public Lock Gate { get; } = new();

    /// <summary>Use it within the <see cref="Gate"/>. It is created on first use, when the transport's owner is known.</summary>
    public Router Router
    {
        get
        {
            router ??= new Router((uint)Random.Shared.NextInt64(), (uint)(transport.Owner?.Node.Value ?? 0), transport.Address, this);
            router.Address = transport.Address; // the machine may have a new one
            return router;
        }
    }

    /// <summary>If a NAT may be between the two: where the peer's packets come from, or else its address. Otherwise null.</summary>
    public NodeAddress? EndpointAcrossNat(NodeAddress peer)
    {
        lock (Gate)
        {
            if (router is null) return null;
            if (router.Routes.Find(peer) is not { Node: not null } route)
            {
                // Behind NAT, only a peer that has been heard at its address is known to be in the same network.
                var isKnownNear = !router.IsBehindNat || router.Routes.Find(peer) is { Hello.IsPresent: true };
                return isKnownNear ? null : peer;
            }
            var isSelfTranslated = route.SeenAs is { } seen && seen.Host != router.Address.Host;
            return route.Path.IsRelayed ? route.Mapping ?? peer : !route.IsPlain || isSelfTranslated ? route.Path.Endpoint : null;
        }
    }

    /// <summary>This node is behind NAT, and has not heard the peer at the peer's own address.</summary>
    public bool MayBeElsewhere(NodeAddress peer)
    {
        lock (Gate)
            return router is { IsBehindNat: true }
                && router.Routes.Find(peer) is not ({ IsPlain: true, Node: not null } or { Node: null, Hello.IsPresent: true });
    }

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync().ConfigureAwait(false);
        await tick.DisposeAsync().ConfigureAwait(false);
    }

    void IRouterEffects.Send(NodeAddress endpoint, ReadOnlySpan<byte> packet) => transport.Datagrams.SendRouted(endpoint, packet);

    void IRouterEffects.ScheduleTick() => tick.Change(Router.TickMs, Timeout.Infinite);

    void IRouterEffects.MappingChanged(NodeAddress peer) => OnMappingChanged?.Invoke(peer);

    void IRouterEffects.NatDetected(NodeAddress seenAs)
    {
        if (transport.Owner is not { } owner) return;
        var evidence = seenAs == transport.Address ? "another node cannot connect to this one" : $"another node sees this one as {seenAs}";
        owner.Note(new NodeNote(NoteLevel.Information, "BehindNat", $"{transport.Address}", $"{evidence}; keeping paths open"));
        if (!isKeepingAlive) _ = Task.Run(() => KeepAliveAsync(owner));
        isKeepingAlive = true;
    }

    void IRouterEffects.AddressTaken(NodeAddress replacement)
    {
        transport.Owner?.Note(new NodeNote(NoteLevel.Information, "AddressTaken", $"{transport.Address}",
            $"a node on another network has the same address, so the cluster knows this one as {replacement}"));
        transport.Address = replacement;
        transport.Owner?.Moved(replacement);
    }

    /// <summary>False once the node is not behind NAT any more.</summary>
    bool TryKeepAlive(Member[] members)
    {
        lock (Gate)
        {
            isKeepingAlive = Router.IsBehindNat;
            if (isKeepingAlive) Router.KeepAlive(members.Select(member => member.Address), Environment.TickCount64);
            return isKeepingAlive;
        }
    }

    async Task KeepAliveAsync(TransportOwner owner)
    {
        try
        {
            while (true)
            {
                var members = await owner.Members(stop.Token).ConfigureAwait(false);
                if (!TryKeepAlive(members)) break;
                await Task.Delay(MemberPoll, stop.Token).ConfigureAwait(false);
            }
            owner.Note(new NodeNote(NoteLevel.Information, "NotBehindNat", $"{transport.Address}", "others can connect to this node"));
        }
        catch (OperationCanceledException)
        {
        }
    }
}
