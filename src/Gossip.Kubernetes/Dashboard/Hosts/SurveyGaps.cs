using Gossip.Core.Groups;
using Gossip.Core.Survey;
using Gossip.Node.Draining;

namespace Gossip.Kubernetes.Dashboard.Hosts;

/// <summary>
/// Says why a survey may lack something, and null if it is complete. When all homes of a queue are lost, another host takes the queue
/// over without its jobs, so even an owner's count of zero proves nothing.
/// </summary>
static class SurveyGaps
{
    /// <summary>Of what hosts declare and hold: singletons, locks, schedules and handlers.</summary>
    public static string? OfHosts(HostsSurveyed found) =>
        !found.HasJoined ? "this node has not joined the cluster yet"
        : !found.Silent.IsEmpty ? $"{GroupTexts.Names(found.Silent)} did not respond"
        : null;

    public static string? OfAllQueues(HostsSurveyed found) =>
        OfHosts(found) ?? OfLostHomes([.. found.Groups.SelectMany(group => group.LostHomes).Union(found.LostHomes)]);

    public static string? OfJobSchedules(HostsSurveyed found) => OfLostHomes(found.LostHomes);

    /// <summary>For a queue that no host has listed, why it may exist all the same.</summary>
    public static string? OfQueue(string name, HostsSurveyed found)
    {
        if (found.Groups.FirstOrDefault(group => group.Kind == GroupKind.Queue && group.Name == name) is not { } queue)
            return OfAllQueues(found);
        if (found.HasJoined && !NodeGroups.LacksCounts(queue, found)) return OfLostHomes(queue.LostHomes);
        return OfHosts(found) ?? OfLostHomes(queue.LostHomes) ?? "a new owner is still collecting the jobs";
    }

    public static string? OfLostHomes(string[] homes) => homes.Length == 0
        ? null
        : $"{GroupTexts.Names(homes)} cannot be reached, and may have the only copies of some jobs. "
            + "Start such a host again, or delete its node if it is gone for good";
}
