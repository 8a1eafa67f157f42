using Gossip.Node.Instances;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.SignalR;

namespace Gossip.AspNetCore;

/// <summary>Ends a hub's connection with its run. With long polling, there may be no open request to abort then.</summary>
sealed class LongPollingFilter : IHubFilter
{
    public Task OnConnectedAsync(HubLifetimeContext context, Func<HubLifetimeContext, Task> next)
    {
        var connection = context.Context;
        // Only long polling copies the request, and loses its features.
        if (connection.GetHttpContext() is not { } http || http.Features.Get<ArrivedRequest>() is not null) return next(context);
        http.Items.TryGetValue(typeof(InstanceRun), out var item);
        if (item is InstanceRun run && connection.Features.Get<IConnectionLifetimeNotificationFeature>() is { } lifetime)
        {
            // Unlike Abort, this lets the client reconnect.
            var onRunEnded = run.Aborted.Register(lifetime.RequestClose);
            connection.ConnectionAborted.Register(() => onRunEnded.Unregister());
        }
        return next(context);
    }
}
