using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.Logging;

namespace Gossip.SignalR;

/// <summary>A client that is connected to this host.</summary>
sealed partial class LocalClient(HubConnectionContext connection, ILogger logger)
{
    /// <summary>Senders on other hosts do not wait for a slow client, so its backlog needs a limit.</summary>
    const int MaxBacklogBytes = 16 << 20;

    /// <summary>Roughly the tasks of a write that waits.</summary>
    const int WriteOverhead = 256;

    long backlogBytes;

    public HubConnectionContext Connection => connection;
    public string? User { get; } = connection.UserIdentifier;
    public HashSet<string> Groups { get; } = [];

    /// <summary>Writes keep their order, also when they are not awaited.</summary>
    public static Task WriteAsync(IEnumerable<LocalClient> clients, IReadOnlyList<SerializedMessage> payloads, CancellationToken cancel)
    {
        var message = new SerializedHubMessage(payloads);
        var size = WriteOverhead + payloads.Sum(payload => payload.Serialized.Length);
        return Task.WhenAll(clients.Select(client => client.WriteAsync(message, size, cancel)));
    }

    async Task WriteAsync(SerializedHubMessage message, int size, CancellationToken cancel)
    {
        try
        {
            if (Interlocked.Add(ref backlogBytes, size) <= MaxBacklogBytes)
                await connection.WriteAsync(message, cancel).ConfigureAwait(false);
            else if (!connection.ConnectionAborted.IsCancellationRequested)
            {
                LogTooSlow(logger, connection.ConnectionId, MaxBacklogBytes >> 20);
                connection.Abort();
            }
        }
        finally
        {
            Interlocked.Add(ref backlogBytes, -size);
        }
    }

    [LoggerMessage(2, LogLevel.Warning, "connection {ConnectionId} is closed, because it has {Mebibytes} MiB of messages unread")]
    static partial void LogTooSlow(ILogger logger, string connectionId, int mebibytes);
}
