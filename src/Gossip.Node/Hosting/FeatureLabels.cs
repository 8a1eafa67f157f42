using Gossip.Core.Membership;
using Gossip.Core.Primitives;

namespace Gossip.Node;

/// <summary>The labels by which a node tells its peers what it can do.</summary>
static class FeatureLabels
{
    /// <summary>A node whose own labels fill its card still starts, and does without the feature that this one offers.</summary>
    public static NodeCard WithLabel(NodeCard card, string label)
    {
        var labelled = card with { Labels = Labels.Of((label, "true")).With(card.Labels) };
        return HostedWorkloads.Fit(labelled) is not null ? labelled : card;
    }
}
