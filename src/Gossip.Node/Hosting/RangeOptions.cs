using System.Threading.Channels;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Node.Loop;

namespace Gossip.Node;

/// <summary>Compares <see cref="GossipOptions.PodRange"/> and <see cref="GossipOptions.ServiceRange"/> with the cluster's ranges.</summary>
sealed class RangeOptions(GossipOptions options)
{
    readonly Ipv4Range? pods = Ipv4Range.TryParse(options.PodRange), services = Ipv4Range.TryParse(options.ServiceRange);

    public bool AreGiven => pods is not null || services is not null;

    public static IEnumerable<string> Errors(GossipOptions options)
    {
        if (options.PodRange is { } forPods && ClusterRanges.PodsError(forPods) is { } badPods) yield return $"PodRange: {badPods}";
        if (options.ServiceRange is { } forServices && ClusterRanges.ServicesError(forServices) is { } badServices)
            yield return $"ServiceRange: {badServices}";
        var services = Ipv4Range.TryParse(options.ServiceRange) ?? ClusterRanges.Default.Services;
        if (Ipv4Range.TryParse(options.PodRange) is { } pods && pods.Overlaps(services))
            yield return $"PodRange: {pods} overlaps the Service range {services}; change one of them";
    }

    public RangeProposal Propose(IPodNetwork? network) =>
        new(ClusterRanges.Choose(pods, services, pods is null ? network?.Routes() ?? [] : []), AreGiven);

    /// <summary>Null if the options agree with the cluster, or it has no ranges yet.</summary>
    public GossipStartException? Conflict(ClusterRanges? cluster) => cluster is not { } actual ? null
        : pods is { } forPods && forPods != actual.Pods ? Conflict(nameof(GossipOptions.PodRange), forPods, actual.Pods)
        : services is { } forServices && forServices != actual.Services
            ? Conflict(nameof(GossipOptions.ServiceRange), forServices, actual.Services)
        : null;

    /// <summary>Waits until the node has the cluster's ranges, or has recorded its own because no seed responded.</summary>
    public async Task<GossipStartException?> ConflictAtJoinAsync(NodeLoop loop, CancellationToken cancel)
    {
        using var limit = new LinkedTimeout(2 * options.Timings.Comeback, loop.Time, cancel);
        try
        {
            for (var version = 0UL; ;)
            {
                var view = await loop.ChangesSinceAsync(version, limit.Token, ViewScope.NoPods).ConfigureAwait(false);
                if (RangesRecord.Of(view) is { } record) return Conflict(record.Ranges);
                version = view.Version;
            }
        }
        catch (Exception end) when (end is OperationCanceledException or ChannelClosedException)
        {
            return null;
        }
    }

    /// <summary>A node that meets its cluster only later adopts the cluster's ranges, and says so.</summary>
    public async Task WatchAsync(NodeLoop loop, Action<NodeNote> note, CancellationToken stop)
    {
        for (var version = 0UL; ;)
        {
            var view = await loop.ChangesSinceAsync(version, stop, ViewScope.NoPods).ConfigureAwait(false);
            version = view.Version;
            if (Conflict(RangesRecord.Of(view)?.Ranges) is not { } conflict) continue;
            note(new NodeNote(NoteLevel.Warning, "RangeIgnored", conflict.Option,
                $"{conflict.Message}. The node uses the cluster's range now, and will not start again with this option"));
            return;
        }
    }

    static GossipStartException Conflict(string option, Ipv4Range given, Ipv4Range actual) =>
        new(option, $"{given} differs from the cluster's range {actual}, which cannot be changed; remove the option or set it to {actual}");
}
