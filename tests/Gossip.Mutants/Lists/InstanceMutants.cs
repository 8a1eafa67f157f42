namespace Gossip.Mutants.Lists;

/// <summary>When an instance wakes and sleeps.</summary>
internal static class InstanceMutants
{
    const string Scenarios = "InstanceTests";

    public static readonly Mutant[] List =
    [
        new("instance: it sleeps during a long request", "Instances/IdleInstances.Decide", "watch.Requests > 0", "false", Scenarios),
        new("instance: its host ignores other callers", "Instances/IdleInstances.IsAlive", "member.Incarnation.Boot <= caller.Boot",
            "false", Scenarios),
        new("instance: the idle timer does nothing", "Instances/IdleInstances.OnTimer", "Advance(watch, turn);", ";", Scenarios),
    ];
}
