using Gossip.Core.Ports;
using Gossip.Volumes;
using Gossip.Volumes.Backups;

namespace Gossip.Backups;

/// <summary>A backup reads one node's replica of the objects, so that node must first have its peers' writes.</summary>
static class CatchUpWait
{
    public const string Progress = "waiting for the node to catch up with its peers";

    /// <summary>It is a warning and no failure: after the loss of most machines, the survivor's backups matter most.</summary>
    const string OthersChanges = "any changes on the nodes that this node does not reach. "
        + "See 'gossip members', and run 'kubectl delete node' for those that are gone for good";

    /// <summary>A first sync of large tables takes minutes on a slow link.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5), Poll = TimeSpan.FromMilliseconds(200);

    /// <summary>For this node.</summary>
    public static Task<string[]> RunAsync(VolumeContext context, BackupCall call, CancellationToken cancel) => RunAsync(
        async () => await context.Cluster.Ask(new ReadHealth(), cancel) as HealthProblems
            ?? throw new VolumeException($"node {context.Cluster.Node} is starting or stopping: try again"),
        () => call.Progress = Progress, context.Cluster.Time, cancel);

    /// <returns>What the backup will lack because the node cannot catch up; empty for nothing.</returns>
    /// <exception cref="VolumeException">It is still catching up.</exception>
    public static async Task<string[]> RunAsync(
        Func<Task<HealthProblems>> read, Action waiting, TimeProvider time, CancellationToken cancel)
    {
        var started = time.GetTimestamp();
        while (true)
        {
            var health = await read();
            if (!health.IsCatchingUp) return health.IsCutOff ? [OthersChanges] : [];
            if (time.GetElapsedTime(started) > Timeout)
                throw new VolumeException("the node has not caught up with its peers, so no backup was made: try again");
            waiting();
            await Task.Delay(Poll, time, cancel);
        }
    }
}
