namespace Gossip.Mutants.Lists;

/// <summary>The cluster's time, and stored times that lie in the future.</summary>
internal static class ClockMutants
{
    const string Scenarios = "ClusterClockTests";

    public static readonly Mutant[] List =
    [
        new("clock: one machine's step is followed", "Membership/ClockOffset.Apply", "IgnoresSteps", "false", Scenarios),
        new("clock: a joining node keeps its own time", "Membership/ClusterClock.OnReading", "peer.SteadyFor <= Read(now).SteadyFor",
            "peer.SteadyFor >= 0", Scenarios),
        new("clock: a step of all clocks is ignored", "Membership/ClusterClock.OnAck", "Vote(origin, now);", ";", Scenarios),
        new("clock: a future tick blocks a schedule", "Schedules/ScheduleState.Rewind", "Settled = now", "Settled = Settled", Scenarios),
        new("clock: a future tick blocks a CronJob", "Primitives/FutureTimes.Correct", "Math.Min", "Math.Max", Scenarios),
        new("clock: timestamps stay in the future", "Replication/HybridClock.Rewind", "Last = Stamp.At(wall)", "_ = wall", Scenarios),
    ];
}
