using System.Text.Json.Nodes;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Templates;
using Gossip.Formats.Applying;
using Gossip.Formats.Compose.Lookup;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Hosting;

/// <summary>What a Compose project needs of the cluster, through a host app's own node.</summary>
sealed class NodeProjectCluster(GossipNode node, IObjectStore store) : IProjectCluster
{
    public IObjectStore Store => store;

    public bool IsUnattended => true;

    public async Task<bool> HasIngressNodesAsync(CancellationToken cancel) =>
        (await node.LookAsync(cancel)).Nodes.Any(one => one.Member.Card.Labels[LoadBalancers.IngressLabel] is not null);

    public async Task<IEnumerable<JsonNode?>?> WorkloadsAsync(string kind, CancellationToken cancel) =>
        (await node.LookAsync(cancel)).ObjectIndex.OfKind(kind)
        .Select(held => DocumentFields.ToJson(held.Name, held.ApiVersion, held.Fields));

    public Task<ImageDescription> DescribeAsync(ImageQuery query, CancellationToken cancel) =>
        node.Current?.DescribeImageAsync(query, cancel) ?? throw new ImageUnavailable(ImageUnavailable.PullFailed, "the node has stopped");

    public async Task<string?> NodeOfAsync(Application application, string service, CancellationToken cancel)
    {
        var view = await node.LookAsync(cancel);
        var pods = view.PodIndex.Placed.Where(pod => pod.Namespace == application.Namespace);
        return pods.FirstOrDefault(pod => pod.Owner.Name == service || pod.Template.Labels[PodRelations.UnitLabel] == service)?.NodeName
            ?? view.Sleepers.Find(new("Deployment", application.Namespace, service))?.Nodes.FirstOrDefault();
    }

    /// <summary>Only the executable has a registry.</summary>
    public Task<string?> SendAsync(LocalFiles files, string repository, CancellationToken cancel) => Task.FromResult<string?>(null);

    public Task<StoredDirectory?> ReadAsync(string @namespace, LocalFiles files, CancellationToken cancel) =>
        Task.FromResult<StoredDirectory?>(null);
}
