using System.Collections.Concurrent;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Security;
using Gossip.Node.Draining;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Draining;

/// <summary>The drains that this node runs, whether or not a client follows them. It keeps the last of each node, in memory.</summary>
/// <param name="api">This node's API.</param>
sealed class NodeDrains(ClusterAccess cluster, RequestDelegate api)
{
    static readonly TimeSpan CordonCheckInterval = TimeSpan.FromMilliseconds(100);

    /// <param name="User">Started it, and it has their permissions.</param>
    public sealed record Entry(Drain Drain, Caller User)
    {
        /// <summary>The version of the Node object when the drain had ended; null until then.</summary>
        public string? EndVersion { get; set; }
    }

    readonly ConcurrentDictionary<string, Entry> drains = new(StringComparer.Ordinal);
    readonly Lock gate = new();

    public Entry? Find(string node) => drains.GetValueOrDefault(node);

    /// <summary>Joins a running drain that does the same, and replaces any other.</summary>
    public async Task StartAsync(string node, DrainOptions options, Caller user, CancellationToken cancel)
    {
        // An uncordon through another node may not have arrived here yet.
        var wasUncordoned = Find(node) is { Drain: { IsRunning: true, IsCordoned: true } }
            && !IsCordoned(node, await cluster.RefreshAsync(NameOf(node), cancel));
        lock (gate)
        {
            var last = Find(node);
            if (!wasUncordoned && last is { Drain.IsRunning: true } && last.Drain.Options.DoesTheSameAs(options))
            {
                last.Drain.LimitTo(options.TimeoutSeconds);
                return;
            }
            var client = new ApiClient(new LocalRequests(api, user).SendAsync);
            var drain = new Drain(client, node, options) { RunsOnItsNode = NodeId.Of(node) == cluster.Self };
            var next = drains[node] = new Entry(drain, user);
            last?.Drain.Stop($"another drain of {node} has replaced this one");
            _ = Task.Run(() => RunAsync(node, next), CancellationToken.None);
        }
    }

    public static bool IsOutdated(string node, Entry entry, ClusterIndex now) => entry.EndVersion is { } end && end != VersionOf(node, now);

    async Task RunAsync(string node, Entry entry)
    {
        var drain = entry.Drain;
        var running = drain.RunAsync();
        try
        {
            while (await Task.WhenAny(running, Task.Delay(CordonCheckInterval)) != running)
            {
                if (drain.IsCordoned && !IsCordoned(node, await cluster.LookAsync(CancellationToken.None)))
                    drain.Stop($"{node} was uncordoned, which has stopped its drain");
            }
            entry.EndVersion = VersionOf(node, await cluster.LookAsync(CancellationToken.None));
        }
        catch (Exception away) when (away is NodeAway or InvalidOperationException)
        {
            drain.Stop($"the node that ran the drain is stopping: drain {node} again");
        }
    }

    static bool IsCordoned(string node, ClusterIndex now) => now.Node(NodeId.Of(node)) is not { Unschedulable: false };

    static string VersionOf(string node, ClusterIndex now) => $"{now.Find(NameOf(node))?.Version}";

    static ObjectName NameOf(string node) => NodeKind.Instance.Name("", node);
}
