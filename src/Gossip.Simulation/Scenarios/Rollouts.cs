using Gossip.Core.Kinds;
using Gossip.Core.Tables;

namespace Gossip.Simulation.Scenarios;

/// <summary>W2: a rollout ends, or says why it does not.</summary>
internal static class Rollouts
{
    public static Shortcoming? WhyNot(World world)
    {
        if (ClusterState.Someone(world) is not { } observer) return null;
        foreach (var held in observer.Machine!.Slots.Objects.All)
            if (WhyNot(held) is { } why) return new Shortcoming("W2", observer, $"{held.Name}: {why}");
        return null;
    }

    static string? WhyNot(CatalogObject held)
    {
        if (held.IsDeleting || held.NameConflict || held.Revisions.IsEmpty || held.Spec?.Template is not { } wish) return null;
        if (ObjectKinds.WorkloadOf(held.Name) is not { IsRolledOut: true }) return null;
        if (held.Rollout is not { } rollout) return "its template changed, and nobody leads its pods there";
        if (rollout.Target != wish.Hash) return "its pods are led to another template than its own";
        if (rollout.IsWhole || rollout.Failed == wish.Hash) return null;
        return $"its rollout stands still: {Tell(held, wish)}";
    }

    static string Tell(CatalogObject held, PodTemplate wish) =>
        string.Join(", ", held.Slots.Where(slot => slot.IsDesired)
            .Select(slot => $"{slot.Name}{(slot.Id.Template == wish.Hash ? "" : " (old)")}"
                + $" {slot.Admissions.Count(admission => admission.IsReady)}/{slot.Admissions.Count} ready"));
}
