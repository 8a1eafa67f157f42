using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using static Gossip.Core.Shutdown.ShutdownTimeouts;

namespace Gossip.Core.Shutdown;

/// <summary>One thing that a host does in a <see cref="ShutdownStage"/>. Timeouts count from the start of the stage.</summary>
abstract record ShutdownStep
{
    /// <summary>Gives the node the input StopRequested, and has the app's declared code begin to move. It does not wait.</summary>
    /// <param name="Vote">Sent now, so that the vote moves while jobs finish. A later stage waits for it.</param>
    public sealed record Announce(Request Vote) : ShutdownStep;

    /// <summary>Waits for running jobs, and then cancels them.</summary>
    /// <param name="Grace">How long cancelled jobs have to end.</param>
    public sealed record FinishJobs(TimeSpan Timeout, TimeSpan Grace) : ShutdownStep;

    /// <summary>Ends the node's background loops, such as discovery and the network driver.</summary>
    public sealed record StopBackground : ShutdownStep;

    /// <summary>Sends a request to the node, and waits for the response.</summary>
    public sealed record Send(Request Request, TimeSpan Timeout) : ShutdownStep;

    /// <summary>Waits for the app's singletons, shards, instances and ticks to end, and releases its locks.</summary>
    public sealed record StopFeatures(TimeSpan Timeout) : ShutdownStep;

    /// <summary>Waits for the app's in-process pods to end, and then for other hosts to take them over.</summary>
    /// <param name="Deadline">For the takeover.</param>
    public sealed record StopWorkloads(TimeSpan Timeout, Instant Deadline) : ShutdownStep
    {
        /// <summary>After the timeout, for the pods that were given up to be reported as ended.</summary>
        public static readonly TimeSpan ReportTimeout = TimeSpan.FromSeconds(2);

        /// <summary>Enough for one auction. After it, another node places the pods later.</summary>
        static readonly TimeSpan MaxTakeoverTime = TimeSpan.FromSeconds(2);

        public TimeSpan TakeoverTimeout(Instant now) => Min(Max(Deadline - now, TimeSpan.Zero), MaxTakeoverTime);
    }

    /// <summary>Waits until the <see cref="HandoverWatch"/> of each <see cref="IDataHandover"/> is over.</summary>
    /// <param name="MaxStall">The longest time without progress.</param>
    public sealed record HandOverData(TimeSpan MaxStall) : ShutdownStep;

    /// <summary>Gives the node the input LeaveRequested, waits until <see cref="IsDone"/>, and lingers.</summary>
    public sealed record Leave(TimeSpan Timeout, TimeSpan Linger) : ShutdownStep
    {
        public static bool IsDone(ClusterView view) =>
            view.Nodes.All(node => node.Member.Id != view.Self || node.Member.State == MemberState.Left)
            && view.Pods.All(pod => pod.Admissions.All(admission => admission.Node != view.Self));
    }

    /// <summary>Gives the node the input AwayRequested, and lingers. Its pods run on, for its next process to adopt.</summary>
    public sealed record GoAway(TimeSpan Linger) : ShutdownStep;
}
