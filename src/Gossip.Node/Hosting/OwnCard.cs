using Gossip.Core.Images;
using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Templates;
using Gossip.Node.Cluster;

namespace Gossip.Node;

/// <summary>Builds the metadata by which a node tells its peers what it has and can do.</summary>
static class OwnCard
{
    /// <summary>Peers look for these in the gossiped metadata alone, so they get its space first.</summary>
    static readonly string[] Abilities =
        [NetworkTerms.PoliciesLabel, HttpPorts.Label, LoadBalancers.IngressLabel, ImageNodes.Label, ReplicaNodes.Label];

    public static NodeCard Create(
        RunningNode node, GossipOptions options, Resources resources, IEnumerable<IPodRuntime> own, IPodNetwork? network,
        Action<NodeNote> note)
    {
        var oci = own.Where(runtime => runtime.Classes[0] == RuntimeNames.Oci).ToList();
        var names = own.Except(oci).SelectMany(runtime => runtime.Classes)
            .Concat(options.Workloads.Keys.Concat(Pods.PoolDeclaration.NamesOf(options))
                .Select(name => $"{RuntimeNames.InProcess}/{name}"));
        var card = new NodeCard(
            node.Name, node.Address, Labels.Empty, [], resources,
            [.. names.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)], options.ApiUrl)
        {
            TunnelKey = network?.Terms.TunnelKey ?? "",
        };
        if (options.Guest) card = GuestRole.CardOf(card);
        card = OptionalClasses.AddTo(card, oci.SelectMany(runtime => runtime.Classes), note);

        var flags = Queues.ItemWriter.LabelsOf(options).ToList();
        if (node.Images is not null) flags.Add(ImageNodes.Label);
        if (card.Runtimes.Contains(RuntimeNames.Containers)) flags.Add(ContainerAnnotations.NodeLabel);
        if (card.Runtimes.Any(runtime => runtime is RuntimeNames.Containers or RuntimeNames.Process))
            flags.Add(ContainerAnnotations.PortsAndFilesLabel);
        if (node.Volumes is { CanReplicate: true }) flags.Add(ReplicaNodes.Label);
        var labels = Labels.Of([.. flags.Select(flag => (flag, "true"))])
            .With(PlatformLabels.All)
            .With(Labels.Of((NetworkTerms.PoliciesLabel, network?.Terms.IsolatesPods == true ? "true" : "false")))
            .With(Labels.Of(own.SelectMany(runtime => runtime.NodeLabels)))
            .With(Labels.Of(options.Labels))
            .With(HttpPorts.LabelOf(options.HttpPort));
        return WithLabels(options.IsWitness ? Witness.CardOf(card) : card, labels, options.Taints, note);
    }

    /// <summary>What does not fit goes to the card's <see cref="CardOverflow"/>.</summary>
    public static NodeCard WithLabels(NodeCard card, Labels labels, IEnumerable<Taint> taints, Action<NodeNote> note)
    {
        var abilities = labels.Where(label => Abilities.Contains(label.Key)).OrderBy(label => Array.IndexOf(Abilities, label.Key));
        card = CardOverflow.AddTo(card, [], abilities);
        if (!card.Overflow.IsEmpty && HostedWorkloads.Fit(card) is not null)
            note(new NodeNote(NoteLevel.Warning, "FeatureNotOffered", card.Name,
                $"its name, devices, resources and workloads fill its {NodeCard.EncodedMax} bytes of metadata, so other nodes do not use "
                + $"{card.Overflow.Labels}. Give it a shorter name, or fewer of the others"));

        // Voters and replicas are spread by zone as soon as a node joins.
        var others = labels.Where(label => !Abilities.Contains(label.Key))
            .OrderBy(label => label.Key != Siblings.ZoneLabel)
            .ThenBy(label => label.Key == ContainerAnnotations.PortsAndFilesLabel);
        return CardOverflow.AddTo(card, taints, others);
    }
}
