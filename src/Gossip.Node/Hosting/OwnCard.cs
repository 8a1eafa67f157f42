using Gossip.Core.Images;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Node;

/// <summary>Builds the metadata by which a node tells its peers what it has and can do.</summary>
static class OwnCard
{
    public static NodeCard Create(
        RunningNode node, GossipOptions options, Resources resources, IEnumerable<IPodRuntime> own, IPodNetwork? network,
        Action<NodeNote> note)
    {
        var oci = own.Where(runtime => runtime.Classes[0] == RuntimeNames.Oci).ToList();
        var names = own.Except(oci).SelectMany(runtime => runtime.Classes)
            .Concat(options.Workloads.Keys.Select(name => $"{RuntimeNames.InProcess}/{name}"));
        var isolates = Labels.Of((NetworkTerms.PoliciesLabel, network?.Terms.IsolatesPods == true ? "true" : "false"));
        var card = new NodeCard(
            node.Name, node.Address, Labels.Of([.. isolates, .. own.SelectMany(runtime => runtime.NodeLabels), .. options.Labels]),
            [.. options.Taints], resources,
            [.. names.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)], options.ApiUrl)
        {
            TunnelKey = network?.Terms.TunnelKey ?? "",
        };
        card = Cluster.HttpPorts.AddTo(card, options.HttpPort);
        card = OptionalClasses.AddTo(PlatformLabels.AddTo(card, note), oci.SelectMany(runtime => runtime.Classes), note);
        if (node.Images is not null) card = WithLabel(card, ImageNodes.Label);
        if (card.Runtimes.Contains(RuntimeNames.Containers)) card = WithLabel(card, ContainerAnnotations.NodeLabel);
        if (node.Volumes is { CanReplicate: true }) card = WithLabel(card, Core.Tables.Claims.ReplicaNodes.Label);
        return Queues.ItemWriter.LabelsOf(options).Aggregate(card, WithLabel);
    }

    /// <summary>A node whose own labels fill its card still starts, and does without the feature that this one offers.</summary>
    static NodeCard WithLabel(NodeCard card, string label)
    {
        var labelled = card with { Labels = Labels.Of((label, "true")).With(card.Labels) };
        return HostedWorkloads.Fit(labelled) is not null ? labelled : card;
    }
}
