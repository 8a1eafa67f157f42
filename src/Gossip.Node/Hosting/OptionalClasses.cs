using Gossip.Core.Membership;
using Gossip.Core.Primitives;

namespace Gossip.Node;

/// <summary>Runtime classes that a node has by default since an upgrade, and that must not keep it from starting.</summary>
static class OptionalClasses
{
    /// <summary>A node whose workloads and devices fill its card does not offer them.</summary>
    public static NodeCard AddTo(NodeCard card, IEnumerable<string> classes, Action<NodeNote> note)
    {
        var added = classes.Except(card.Runtimes, StringComparer.Ordinal).ToList();
        if (added.Count == 0) return card;
        var offering = card with { Runtimes = [.. card.Runtimes.Concat(added).Order(StringComparer.Ordinal)] };
        if (HostedWorkloads.Fit(offering) is not null) return offering;
        note(new NodeNote(NoteLevel.Warning, "RuntimeNotOffered", card.Name,
            $"its metadata has no room for the runtime classes {string.Join(" and ", added)}, so it gets no pods of them. "
            + "Give it a shorter name, or fewer devices, resources or workloads"));
        return card;
    }
}
