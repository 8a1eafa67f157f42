using System.ComponentModel;
using System.Reflection;
using Gossip.Core.Membership;

namespace Gossip.Node.Tests.Hosting;

/// <summary>What IntelliSense shows of the package. A new public type is either needed by users and listed here, or hidden.</summary>
public class VisibleTypesTests
{
    static readonly string[] Expected =
    [
        "GossipOptions", "Keyring", "NodeTimings", "Taint", "TaintEffect", "GossipStartException", "GossipRefusedException",
        "IGossip", "GossipState", "ClusterMember", "MemberHealth", "WorkloadState", "CopyState", "GossipDiscoveryOptions",
        "IWorkload", "WorkloadContext", "WorkloadOptions", "RestartPolicy", "ContainerOptions",
        "ISingleton", "SingletonContext", "IGossipLocks", "IGossipLock", "IGossipBroadcast", "IGossipSubscription",
        "IGossipSchedules", "IScheduledJob", "ScheduleTick", "ScheduleOptions", "MissedTicks", "ScheduleStatus", "ScheduleRun",
        "IGossipShards", "IShard", "ShardContext", "ShardOptions",
        "IGossipInstances", "InstanceContext", "InstanceInfo", "InstanceOptions", "InstanceState",
        "CronDialect", "IWorkMiddleware", "WorkContext", "WorkKind", "PostponeJobException", "PermanentFailureException",
        "IGossipJobs", "JobInfo", "JobState", "JobAttempt", "AttemptOutcome", "JobProgress", "JobQuery", "JobPage", "QueueSummary",
        "QueueActivity", "JobSchedule", "JobScheduleOptions", "JobScheduleRun",
        "IGossipQueues", "IGossipJob", "IQueueHandler", "QueueContext", "QueueOptions", "EnqueueOptions", "DeadLetter",
        "QueueException", "QueueError",
        "IDurableState", "StateBatch", "StateError", "StateException", "PlacementOptions", "SingletonOptions", "IGossipBackup",
        "BackupSummary", "QueueName", "IQueueName", "EnqueueContext", "ISeedSource", "SeedHost",
    ];

    static readonly Type[] Visible =
    [
        .. new[] { typeof(GossipOptions), typeof(NodeTimings) }.SelectMany(type => type.Assembly.GetExportedTypes())
            .Where(type => type.GetCustomAttribute<EditorBrowsableAttribute>(inherit: false)?.State != EditorBrowsableState.Never),
    ];

    [Fact]
    public void Only_the_types_that_users_need_are_visible() => Assert.Equal(
        Expected.Order(StringComparer.Ordinal), Visible.Select(type => type.Name.Split('`')[0]).Distinct().Order(StringComparer.Ordinal));

    [Fact]
    public void Each_visible_type_is_in_scope_after_using_Gossip()
    {
        var targets = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Gossip.targets"));
        bool IsImported(string? name) => targets.Contains($"<Using Include=\"{name}\"", StringComparison.Ordinal);

        Assert.DoesNotContain(Visible, type => type.Namespace != "Gossip" && !IsImported(type.Namespace) && !IsImported(type.FullName));
    }
}
