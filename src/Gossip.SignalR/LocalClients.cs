namespace Gossip.SignalR;

/// <summary>This host's clients of one hub, by id, group and user. Thread-safe.</summary>
sealed class LocalClients
{
    readonly Lock gate = new();
    readonly Dictionary<string, LocalClient> byId = [];
    readonly Dictionary<string, HashSet<LocalClient>> byGroup = [], byUser = [];

    public LocalClient? Find(string connectionId)
    {
        lock (gate) return byId.GetValueOrDefault(connectionId);
    }

    public void Add(LocalClient client)
    {
        lock (gate)
        {
            byId[client.Connection.ConnectionId] = client;
            if (client.User is { } user) Add(byUser, user, client);
        }
    }

    public void Remove(string connectionId)
    {
        lock (gate)
        {
            if (!byId.Remove(connectionId, out var client)) return;
            if (client.User is { } user) Remove(byUser, user, client);
            foreach (var group in client.Groups) Remove(byGroup, group, client);
        }
    }

    /// <returns>False if the connection is not here.</returns>
    public bool ChangeGroup(HubCommand command)
    {
        lock (gate)
        {
            if (!byId.TryGetValue(command.ConnectionId, out var client)) return false;
            var group = command.Names[0];
            if (command.Kind == CommandKind.AddToGroup && client.Groups.Add(group)) Add(byGroup, group, client);
            if (command.Kind == CommandKind.RemoveFromGroup && client.Groups.Remove(group)) Remove(byGroup, group, client);
            return true;
        }
    }

    /// <summary>As with SignalR's own managers, a client in two of the groups is returned twice.</summary>
    public LocalClient[] RecipientsOf(HubCommand command)
    {
        var excluded = command.Excluded.ToHashSet();
        lock (gate)
        {
            var clients = command.Kind switch
            {
                CommandKind.SendAll => byId.Values,
                CommandKind.SendConnections => command.Names.Distinct().Select(id => byId.GetValueOrDefault(id)).OfType<LocalClient>(),
                CommandKind.SendGroups => command.Names.SelectMany(group => byGroup.GetValueOrDefault(group) ?? []),
                CommandKind.SendUsers => command.Names.Distinct().SelectMany(user => byUser.GetValueOrDefault(user) ?? []),
                _ => [],
            };
            return [.. clients.Where(client => !excluded.Contains(client.Connection.ConnectionId))];
        }
    }

    static void Add(Dictionary<string, HashSet<LocalClient>> index, string name, LocalClient client)
    {
        if (!index.TryGetValue(name, out var clients)) index[name] = clients = [];
        clients.Add(client);
    }

    static void Remove(Dictionary<string, HashSet<LocalClient>> index, string name, LocalClient client)
    {
        if (index.TryGetValue(name, out var clients) && clients.Remove(client) && clients.Count == 0) index.Remove(name);
    }
}
