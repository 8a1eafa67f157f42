using System.ComponentModel;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Gossip.Node.Tests.Hosting;

/// <summary>What IntelliSense shows of the package. A new public type is either needed by users and listed here, or internal.</summary>
public class VisibleTypesTests
{
    static readonly string[] Expected =
    [
        "GossipOptions", "Keyring", "NodeTimings", "Taint", "TaintEffect", "GossipStartException", "GossipRefusedException",
        "IGossip", "GossipState", "ClusterMember", "MemberHealth", "WorkloadState", "CopyState", "GossipDiscoveryOptions",
        "GossipNode", "GossipHttp", "SchedulingOptions", "IFilter", "IScore", "FilterVerdict", "NodeFacts", "PodTemplate",
        "Labels", "Resources", "MilliCpu", "Bytes", "ExtendedResource", "Devices", "DeviceGroup",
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
        "PodKind", "PodKindOptions", "PodBuilder", "Bid",
        "IGossipHost", "IGossipPods", "PodHandle", "PodInfo", "PodState", "PodEndpoint", "PodExit", "PodExitCause", "PodEndedException",
    ];

    // These are in signatures, but a user never writes their names.
    static readonly string[] ExpectedHidden =
    [
        "IPodRuntime", "IPodNetwork", "RuntimeFacts",
        "ClusterView", "NodeView", "Member", "Request", "Reply", "ChangeVoters", "VotersAre",
    ];

    static readonly Type[] Public =
        [.. new[] { typeof(GossipOptions), typeof(NodeTimings) }.SelectMany(type => type.Assembly.ExportedTypes)];

    static readonly Type[] Visible = [.. Public.Where(type => !IsHidden(type) && !type.IsDefined(typeof(ExtensionAttribute)))];

    [Fact]
    public void Only_the_types_that_users_need_are_visible() => Assert.Equal(Expected.Order(StringComparer.Ordinal), NamesOf(Visible));

    [Fact]
    public void Only_the_types_that_users_never_name_are_hidden() =>
        Assert.Equal(ExpectedHidden.Order(StringComparer.Ordinal), NamesOf(Public.Where(IsHidden)));

    [Fact]
    public void Each_visible_type_is_in_scope_after_using_Gossip() => Assert.DoesNotContain(Visible, type => type.Namespace != "Gossip");

    static bool IsHidden(Type type) =>
        type.GetCustomAttribute<EditorBrowsableAttribute>(inherit: false)?.State == EditorBrowsableState.Never;

    static IEnumerable<string> NamesOf(IEnumerable<Type> types) =>
        types.Select(type => type.Name.Split('`')[0]).Distinct().Order(StringComparer.Ordinal);
}
