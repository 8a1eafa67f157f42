using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Core.Queues;

/// <summary>Names the hosts that a queue's jobs wait for.</summary>
static class PartitionHealth
{
    public const string Type = "JobsWaitForLostHosts";

    const int MaxNames = 5;

    /// <param name="runners">The silent hosts with runs that must not overlap.</param>
    public static HealthProblem Describe(
        string queue, QueueObstacle obstacle, IReadOnlyCollection<NodeId> runners, OwnerConfirmation confirmation, IMemberList members)
    {
        var cause = obstacle.IsOfPartition() ? obstacle : QueueObstacle.SilentHost;
        var hosts = cause switch
        {
            QueueObstacle.SilentHost => runners,
            QueueObstacle.Unconfirmed => confirmation.Awaited,
            _ => members.Missing().Select(member => member.Id),
        };
        var names = string.Join(", ", hosts.Select(members.NameOf).Order(StringComparer.Ordinal).Take(MaxNames));
        var awaited = names.Length == 0 ? "" : $" for {names}";
        return new HealthProblem(Type, $"jobs of queue {queue} wait{awaited}, because {cause.Explain()}");
    }
}
