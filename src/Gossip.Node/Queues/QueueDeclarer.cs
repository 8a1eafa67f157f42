using Gossip.Core.Queues;
using Gossip.Core.Requests;
using Gossip.Node.Features;

namespace Gossip.Node.Queues;

/// <summary>Stores how a queue is placed, for the hosts that lack its handler. The host that started last decides.</summary>
static class QueueDeclarer
{
    static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>Ends when the cluster has these settings, or the node has stopped.</summary>
    public static async Task DeclareAsync(string queue, QueueSpec spec, FeatureContext context)
    {
        var (loop, name) = (context.Loop, QueueSpec.NameOf(queue));
        for (; ; await Task.Delay(RetryDelay, context.App.Time).ConfigureAwait(false))
        {
            var isSynced = loop.HasCaughtUp;
            if (await loop.AskAsync(Look.AtObjects, CancellationToken.None).ConfigureAwait(false) is not Seen { View: var view }) return;
            if (!isSynced) continue;
            var stored = view.ObjectIndex.OfKind(name.Kind, name.Namespace).FirstOrDefault(one => one.Name == name && !one.NameConflict);
            if (spec.Matches(stored is null ? QueueSpec.Default : QueueSpec.Read(path => stored[path] ?? default))) return;
            var reply = await loop.AskAsync(
                stored is null ? new CreateObject(name, "v1", [.. spec.ToFields()]) : new ReplaceObject(name, 0, [.. spec.ToFields()]),
                CancellationToken.None).ConfigureAwait(false);
            if (reply is ObjectStored) return;
        }
    }
}
