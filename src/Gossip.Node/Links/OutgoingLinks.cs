using System.Collections.Concurrent;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Node.Calls;
using Gossip.Node.Features;
using Gossip.Node.Streams;
using Gossip.Node.Transport;

namespace Gossip.Node.Links;

/// <summary>This host's links to others, each opened by its first call. Thread-safe.</summary>
sealed class OutgoingLinks(FeatureContext context, IncomingLinks incoming) : IHostFeature
{
    /// <summary>With the boot, because a machine that has restarted closed no connection.</summary>
    readonly record struct Peer(NodeId Id, NodeAddress Address, ulong Boot);

    readonly ConcurrentDictionary<Peer, Task<CallLink>> links = [];

    public NodeId Self { get; } = NodeId.Of(context.Node);

    /// <exception cref="IOException">The host cannot be reached, or takes no calls.</exception>
    public Task<CallLink> ToAsync(Member host) =>
        host.Id == Self ? ToSelfAsync() : ToAsync(new Peer(host.Id, host.Address, host.Incarnation.Boot));

    /// <inheritdoc cref="ToAsync(Member)"/>
    public Task<CallLink> ToSelfAsync() => ToAsync(new Peer(Self, default, 0));

    Task<CallLink> ToAsync(Peer peer)
    {
        if (!links.TryGetValue(peer, out var known)) return OpenAsync(peer);
        if (known is not { IsCompletedSuccessfully: true, Result.TakesStreams: false }) return known;
        links.TryRemove(KeyValuePair.Create(peer, known));
        return OpenAsync(peer);
    }

    Task<CallLink> OpenAsync(Peer peer)
    {
        var opened = new TaskCompletionSource<CallLink>(TaskCreationOptions.RunContinuationsAsynchronously);
        var first = links.GetOrAdd(peer, opened.Task);
        if (first == opened.Task) _ = context.App.Run(() => RunAsync(peer, opened));
        return first;
    }

    async Task RunAsync(Peer peer, TaskCompletionSource<CallLink> opened)
    {
        try
        {
            var connection = peer.Id == Self ? ConnectToSelf() : await context.Links.OpenLinkAsync(peer.Address).ConfigureAwait(false);
            var link = new CallLink(connection, context.App.Time);
            var died = context.Deaths.Of(new Destination(peer.Address.ToEndPoint(), peer.Id));
            using var onDeath = died.Register(() => link.Close("the other host has died"));
            _ = link.RunAsync();
            await link.Welcomed.ConfigureAwait(false);
            if (link.CloseReason is { } reason) throw new ConnectionLost(reason);
            opened.SetResult(link);
            await link.Closed.ConfigureAwait(false);
        }
        catch (Exception error)
        {
            opened.SetException(error as IOException ?? new ConnectionLost(error.Message, error));
            _ = opened.Task.Exception; // All callers may have given up.
        }
        finally
        {
            links.TryRemove(KeyValuePair.Create(peer, opened.Task));
        }
    }

    /// <summary>A host behind NAT may not reach its own address.</summary>
    MemoryLinkConnection ConnectToSelf()
    {
        var (client, server) = MemoryLinkConnection.CreatePair();
        _ = incoming.ServeAsync(server);
        return client;
    }
}
