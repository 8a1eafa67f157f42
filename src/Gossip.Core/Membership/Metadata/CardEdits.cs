using Gossip.Core.Wire;

namespace Gossip.Core.Membership;

/// <summary>Changes to the metadata of a node that runs. Each returns null if the result would be too large.</summary>
static class CardEdits
{
    /// <summary>
    /// The node has cordoned itself. It is a label, and not the Node's <c>spec.unschedulable</c>, so that it ends with the process, and
    /// neither the node nor an operator can undo the other's cordon.
    /// </summary>
    public const string CordonLabel = "gossip.dev/cordoned";

    /// <summary>Gossip sets such labels, and peers look for some of them in the gossiped metadata alone.</summary>
    public static bool IsReserved(string label) => label.StartsWith("gossip.dev/", StringComparison.Ordinal);

    /// <param name="value">Null removes the label.</param>
    public static NodeCard? WithLabel(NodeCard card, string name, string? value)
    {
        if ((card.Labels[name] ?? card.Overflow.Labels[name]) == value) return card;
        var without = card with
        {
            Labels = Without(card.Labels, name),
            Overflow = card.Overflow with { Labels = Without(card.Overflow.Labels, name) },
        };
        if (value is null) return without;

        var labelled = without with { Labels = without.Labels.With(Labels.Of((name, value))) };

        // A label's name may be longer than peers accept in the metadata.
        if (name.Length <= Limits.Name && CardCodec.Fits(labelled)) return labelled;
        if (IsNeededAtOnce(name) && Shrink(labelled) is { } shrunk) return shrunk;

        // A host must always be able to cordon itself, so that label may pass the limit.
        var hasSpace = without.Overflow.Labels.Count < CardOverflow.MaxCount || name == CordonLabel;
        return hasSpace ? ToOverflow(labelled, name) : null;
    }

    public static NodeCard? WithResources(NodeCard card, Resources offered) =>
        offered == card.Allocatable ? card : Shrink(card with { Allocatable = offered });

    /// <summary>Moves labels to the overflow until the card fits, and then hashes the names of workloads.</summary>
    static NodeCard? Shrink(NodeCard card)
    {
        foreach (var (name, _) in card.Labels.Where(label => !IsNeededAtOnce(label.Key)))
        {
            if (CardCodec.Fits(card) || card.Overflow.Labels.Count >= CardOverflow.MaxCount) break;
            card = ToOverflow(card, name);
        }
        return HostedWorkloads.Fit(card);
    }

    /// <summary>Voters and replicas are spread by zone as soon as a node joins.</summary>
    static bool IsNeededAtOnce(string label) => IsReserved(label) || label == "topology.kubernetes.io/zone";

    static NodeCard ToOverflow(NodeCard card, string name) => card with
    {
        Labels = Without(card.Labels, name),
        Overflow = card.Overflow with { Labels = card.Overflow.Labels.With(Labels.Of((name, card.Labels[name]!))) },
    };

    static Labels Without(Labels labels, string name) => Labels.Of(labels.Where(label => label.Key != name));
}
