using System.Diagnostics.CodeAnalysis;
using Gossip.Node.Broadcasts;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Gossip.SignalR;

/// <summary>Each host knows only its own clients. A command is broadcast, and every host applies it to those that it has.</summary>
sealed partial class GossipHubLifetimeManager<THub> : HubLifetimeManager<THub>, IDisposable where THub : Hub
{
    readonly LocalClients clients = new();
    readonly IHubProtocol[] protocols;
    readonly Backplane backplane;
    readonly ClientResults results;
    readonly ILogger logger;

    public GossipHubLifetimeManager(
        IHubProtocolResolver resolver, IOptions<HubOptions> allHubs, IOptions<HubOptions<THub>> thisHub,
        GossipNode? node = null, Subscriptions? subscriptions = null)
    {
        if (node is null || subscriptions is null)
            throw new InvalidOperationException("AddGossipBackplane needs a node: call AddGossip on the same services.");
        var supported = thisHub.Value.SupportedProtocols ?? allHubs.Value.SupportedProtocols;
        protocols = [.. resolver.AllProtocols.Where(one => supported?.Contains(one.Name, StringComparer.OrdinalIgnoreCase) ?? true)];
        logger = node.App.LoggerOf("Gossip.SignalR");
        backplane = new Backplane(new GossipBroadcast(node, subscriptions), $"gossip/signalr/{typeof(THub)}", node.App.Time, logger);
        results = new ClientResults(backplane, protocols, node.App.Time);
        _ = node.App.Run(() => backplane.ReceiveAsync(Handle));
    }

    public override Task OnConnectedAsync(HubConnectionContext connection)
    {
        clients.Add(new LocalClient(connection, logger));
        return Task.CompletedTask;
    }

    public override Task OnDisconnectedAsync(HubConnectionContext connection)
    {
        clients.Remove(connection.ConnectionId);
        return Task.CompletedTask;
    }

    public override Task SendAllAsync(string method, object?[] args, CancellationToken cancel = default) =>
        SendAllExceptAsync(method, args, [], cancel);

    public override Task SendAllExceptAsync(
        string method, object?[] args, IReadOnlyList<string> excluded, CancellationToken cancel = default) =>
        SendAsync(CommandKind.SendAll, [], excluded, new(method, args), cancel);

    public override Task SendConnectionAsync(string connectionId, string method, object?[] args, CancellationToken cancel = default) =>
        clients.Find(connectionId) is { } client
            ? client.Connection.WriteAsync(new InvocationMessage(method, args), cancel).AsTask()
            : SendConnectionsAsync([connectionId], method, args, cancel);

    public override Task SendConnectionsAsync(
        IReadOnlyList<string> connectionIds, string method, object?[] args, CancellationToken cancel = default) =>
        SendAsync(CommandKind.SendConnections, connectionIds, [], new(method, args), cancel);

    public override Task SendGroupAsync(string group, string method, object?[] args, CancellationToken cancel = default) =>
        SendGroupExceptAsync(group, method, args, [], cancel);

    public override Task SendGroupExceptAsync(
        string group, string method, object?[] args, IReadOnlyList<string> excluded, CancellationToken cancel = default) =>
        SendAsync(CommandKind.SendGroups, [group ?? throw new ArgumentNullException(nameof(group))], excluded, new(method, args), cancel);

    public override Task SendGroupsAsync(IReadOnlyList<string> groups, string method, object?[] args, CancellationToken cancel = default) =>
        SendAsync(CommandKind.SendGroups, groups, [], new(method, args), cancel);

    public override Task SendUserAsync(string user, string method, object?[] args, CancellationToken cancel = default) =>
        SendUsersAsync([user], method, args, cancel);

    public override Task SendUsersAsync(IReadOnlyList<string> users, string method, object?[] args, CancellationToken cancel = default) =>
        SendAsync(CommandKind.SendUsers, users, [], new(method, args), cancel);

    public override Task AddToGroupAsync(string connectionId, string group, CancellationToken cancel = default) =>
        ChangeGroupAsync(CommandKind.AddToGroup, connectionId, group, cancel);

    public override Task RemoveFromGroupAsync(string connectionId, string group, CancellationToken cancel = default) =>
        ChangeGroupAsync(CommandKind.RemoveFromGroup, connectionId, group, cancel);

    public override Task<T> InvokeConnectionAsync<T>(string connectionId, string method, object?[] args, CancellationToken cancel)
    {
        var client = clients.Find(connectionId);
        var id = Guid.NewGuid().ToString("N");
        var payloads = Serialize(new InvocationMessage(id, method, args), client is null ? protocols : [client.Connection.Protocol]);
        var command = new HubCommand(CommandKind.Invoke) { ConnectionId = connectionId, InvocationId = id, Payloads = payloads };
        return results.InvokeAsync<T>(client, command, cancel);
    }

    public override Task SetConnectionResultAsync(string connectionId, CompletionMessage result)
    {
        results.Complete(connectionId, result);
        return Task.CompletedTask;
    }

    public override bool TryGetReturnType(string invocationId, [NotNullWhen(true)] out Type? type) =>
        (type = results.TypeOf(invocationId)) is not null;

    public void Dispose() => backplane.Dispose();

    static SerializedMessage[] Serialize(HubMessage message, IHubProtocol[] protocols) =>
        [.. protocols.Select(protocol => new SerializedMessage(protocol.Name, protocol.GetMessageBytes(message)))];

    Task SendAsync(
        CommandKind kind, IReadOnlyList<string> names, IReadOnlyList<string> excluded, InvocationMessage message, CancellationToken cancel)
    {
        // A null, such as the id of an anonymous user, matches nobody.
        var command = new HubCommand(kind)
        {
            Names = [.. names.OfType<string>()],
            Excluded = [.. excluded.OfType<string>()],
            Payloads = Serialize(message, protocols),
        };
        var sending = backplane.SendAsync(command, cancel);
        // A message that is too large reaches nobody, instead of only this host's clients.
        return sending.IsFaulted ? sending : Task.WhenAll(sending, WriteAsync(command, cancel));
    }

    Task WriteAsync(HubCommand command, CancellationToken cancel) =>
        LocalClient.WriteAsync(clients.RecipientsOf(command), command.Payloads, cancel);

    async Task ChangeGroupAsync(CommandKind kind, string connectionId, string group, CancellationToken cancel)
    {
        ArgumentNullException.ThrowIfNull(connectionId);
        ArgumentNullException.ThrowIfNull(group);
        var command = new HubCommand(kind) { ConnectionId = connectionId, Names = [group] };
        // No exception, as on a single server: a client can disconnect at any time.
        if (!clients.ChangeGroup(command) && !await backplane.RequestAsync(command, cancel).ConfigureAwait(false))
            LogUnconfirmed(logger, kind, connectionId);
    }

    bool Handle(HubCommand command)
    {
        switch (command.Kind)
        {
            case CommandKind.SendAll or CommandKind.SendConnections or CommandKind.SendGroups or CommandKind.SendUsers:
                _ = WriteAsync(command, CancellationToken.None); // One slow client must not delay the others.
                return false;
            case CommandKind.AddToGroup or CommandKind.RemoveFromGroup:
                return clients.ChangeGroup(command);
            default:
                return results.Handle(command, clients.Find(command.ConnectionId));
        }
    }

    [LoggerMessage(3, LogLevel.Warning, "no host confirmed {Kind} for connection {ConnectionId}: it is closed, or its host is unreachable")]
    static partial void LogUnconfirmed(ILogger logger, CommandKind kind, string connectionId);
}
