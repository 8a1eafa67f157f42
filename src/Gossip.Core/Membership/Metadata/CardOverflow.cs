using System.Collections.Immutable;

namespace Gossip.Core.Membership;

/// <summary>A node's own labels and taints that do not fit its gossiped metadata. It stores them in its Node object instead.</summary>
sealed record CardOverflow(Labels Labels, ImmutableArray<Taint> Taints)
{
    /// <summary>Of labels, and of taints. A longest label takes 320 bytes and is stored twice, so they stay below 170 kB.</summary>
    public const int MaxCount = 256;

    public static readonly CardOverflow None = new(Labels.Empty, []);

    public bool IsEmpty => Labels.Count == 0 && Taints.IsEmpty;

    /// <summary>Adds taints and then labels to a card while they fit, and the rest to its <see cref="NodeCard.Overflow"/>.</summary>
    /// <param name="labels">The most important first.</param>
    public static NodeCard AddTo(NodeCard card, IEnumerable<Taint> taints, IEnumerable<KeyValuePair<string, string>> labels)
    {
        var overflow = card.Overflow;
        foreach (var taint in taints)
        {
            var tainted = card with { Taints = card.Taints.Add(taint) };
            if (HostedWorkloads.Fit(tainted) is not null) card = tainted;
            else overflow = overflow with { Taints = overflow.Taints.Add(taint) };
        }
        foreach (var (key, value) in labels)
        {
            var labelled = card with { Labels = card.Labels.With(Labels.Of((key, value))) };
            if (HostedWorkloads.Fit(labelled) is not null) card = labelled;
            else overflow = overflow with { Labels = overflow.Labels.With(Labels.Of((key, value))) };
        }
        return card with { Overflow = overflow };
    }
}
