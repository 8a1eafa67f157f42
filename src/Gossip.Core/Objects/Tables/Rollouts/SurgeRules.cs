namespace Gossip.Core.Tables.Rollouts;

/// <summary>How many pods beyond its replicas a workload allows while they move.</summary>
static class SurgeRules
{
    /// <summary>Null if a new pod may start beside an old one.</summary>
    public static string? WhyNone(CatalogObject workload)
    {
        var rules = RolloutRules.Of(workload);
        if (rules.IsRecreate) return "its strategy is Recreate";
        if (rules.Surge is (0, _)) return "its maxSurge is 0";

        // Without an update_config, a Compose service gets the default strategy. With start-first, it allows no unavailable pod.
        var mayBeWorker = ObjectOrigin.IsComposeService(workload) && rules.Unavailable is not (0, _) && IsSingleWithoutPorts(workload);
        return mayBeWorker ? "it is a single Compose service without ports or 'order: start-first'" : null;
    }

    /// <summary>Nothing calls it, so a second run gains little, and a scheduler or a queue's consumer may not bear one.</summary>
    static bool IsSingleWithoutPorts(CatalogObject workload) => workload.Spec is { Keys.Count: <= 1, Template: { } pod }
        && pod.AllContainers.All(container => container.Ports.IsDefaultOrEmpty);

    public static int MaxPods(CatalogObject workload) => RolloutRules.Of(workload).BoundsOf(workload.Spec?.Keys.Count ?? 0).Most;
}
