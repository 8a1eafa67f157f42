using System.Collections.Concurrent;
using Gossip.Node.Broadcasts;
using Microsoft.Extensions.Logging;

namespace Gossip.SignalR;

/// <summary>Carries one hub's commands to and from the other hosts.</summary>
sealed partial class Backplane(GossipBroadcast broadcast, string topic, TimeProvider time, ILogger logger) : IDisposable
{
    /// <summary>Only the host that has a connection responds, so this is also how long it takes to learn that none has.</summary>
    static readonly TimeSpan AckTimeout = TimeSpan.FromSeconds(10);

    readonly IGossipSubscription<HubCommand> subscription = broadcast.Subscribe(topic, HubCommand.Read);
    readonly ConcurrentDictionary<string, TaskCompletionSource> requests = [];

    /// <returns>How many nodes it was sent to.</returns>
    public Task<int> SendAsync(HubCommand command, CancellationToken cancel) =>
        broadcast.SendAsync(topic, command.Write(), includesSelf: false, cancel);

    /// <summary>Logs an error instead of throwing it, for commands that no caller waits for.</summary>
    public async Task PostAsync(HubCommand command)
    {
        try
        {
            await SendAsync(command, CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            LogFailed(logger, command.Kind, error);
        }
    }

    /// <returns>False if no host has confirmed the command.</returns>
    public async Task<bool> RequestAsync(HubCommand command, CancellationToken cancel)
    {
        var id = Guid.NewGuid().ToString("N");
        var ack = requests[id] = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            if (await SendAsync(command with { RequestId = id }, cancel).ConfigureAwait(false) == 0) return false;
            await ack.Task.WaitAsync(AckTimeout, time, cancel).ConfigureAwait(false);
            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
        finally
        {
            requests.TryRemove(id, out _);
        }
    }

    /// <summary>Runs until this is disposed.</summary>
    /// <param name="handle">Must not wait. Returns true to confirm the command.</param>
    public async Task ReceiveAsync(Func<HubCommand, bool> handle)
    {
        await foreach (var command in subscription.ReadAllAsync().ConfigureAwait(false))
        {
            try
            {
                if (command.Kind == CommandKind.Ack) requests.GetValueOrDefault(command.RequestId)?.TrySetResult();
                else if (handle(command)) _ = PostAsync(new HubCommand(CommandKind.Ack) { RequestId = command.RequestId });
            }
            catch (Exception error)
            {
                LogFailed(logger, command.Kind, error);
            }
        }
    }

    public void Dispose() => subscription.Dispose();

    [LoggerMessage(1, LogLevel.Warning, "the backplane's command {Kind} failed")]
    static partial void LogFailed(ILogger logger, CommandKind kind, Exception error);
}
