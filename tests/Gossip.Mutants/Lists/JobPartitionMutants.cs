namespace Gossip.Mutants.Lists;

/// <summary>Jobs in a partition: which may start on each side, and which lost runs are repeated.</summary>
internal static class JobPartitionMutants
{
    const string Tests = "JobPartitionTests";

    public static readonly Mutant[] List =
    [
        new("a minority runs the shared backlog", "Queues/StartGate.Update", "members.MayStart(WorkClass.AtLeastOnce)", "true", Tests),
        new("a minority takes old jobs for its own", "Queues/StartGate.IsUnshared",
            "item.Details.EnqueuedAt > cut.ConfirmedAt", "true", Tests),
        new("an owner and a worker drain the backlog before they notice a cut", "Queues/QueueDispatcher.MustStore",
            "gate.MayBeOutnumberedWithWorker", "false", Tests),
        new("a silent host's key is given away", "Queues/StartGate.MayRepeat", "ClassOf(running) != WorkClass.NeverTwice", "true", Tests),
        new("a minority starts jobs with a key", "Queues/StartGate.MayStart", "work != WorkClass.NeverTwice", "true", Tests),
        new("a majority without any home starts jobs with a key", "Queues/HiddenRuns.FindHosts",
            "lostTogether >= placement.Spec.Copies", "false", Tests),
        new("hosts that return ignore the one that outlived them", "Queues/QueueRejoin.MayHaveRunAlone",
            "outlivers.Contains(peer)", "false", Tests),
        new("a killed process keeps its keys", "Queues/LostRuns.HasEnded", "members.HasExited(member)", "false", Tests),
    ];
}
