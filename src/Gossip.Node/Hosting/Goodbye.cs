using System.Threading.Channels;
using Gossip.Core;
using Gossip.Core.Floating;
using Gossip.Core.Kinds;
using Gossip.Core.Leases;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Node.Loop;
using Gossip.Node.Runtimes;

namespace Gossip.Node;

/// <summary>
/// How a node goes: first its host app's code ends and its vote moves, while the node is still a member, so that nobody starts a copy
/// before the one here has ended; then it leaves, or says that it is away.
/// Only the vote may exceed <see cref="GossipOptions.LeaveWithin"/>.
/// </summary>
/// <param name="inProcess">Null for a node without code of its host app.</param>
sealed class Goodbye(NodeLoop loop, GossipOptions options, InProcessRuntime? inProcess, HostApp app)
{
    /// <summary>For an auction of the places that are free now; beyond it somebody else calls it, later.</summary>
    static readonly TimeSpan TakenOverWithin = TimeSpan.FromSeconds(2);

    /// <summary>For what was given up to be told: code that ignores its token must not cost the goodbye as well.</summary>
    static readonly TimeSpan TellWithin = TimeSpan.FromSeconds(2);

    readonly Instant end = app.Now.Monotonic + options.LeaveWithin;

    TimeSpan Left => end - app.Now.Monotonic is var left && left > TimeSpan.Zero ? left : TimeSpan.Zero;

    /// <summary>A vote that is not handed over can stop all locks, so it may take the host's shutdown time if that is longer.</summary>
    public TimeSpan VoteTimeout { get; init; }

    /// <summary>Hands over the node's vote, its floating addresses and its host app's workloads, at the same time.</summary>
    public Task HandOverAsync(CancellationToken hurry)
    {
        // A quarter of the time is kept for the node's other pods to stop in.
        var usual = Left * 0.75;
        return Task.WhenAll(
            HandOverAsync(new HandOverVote(options.LeavesOnStop), VoteTimeout > usual ? VoteTimeout : usual, hurry),
            HandOverAsync(new HandOverAddresses(), usual, hurry),
            HandOverWorkloadsAsync(hurry));
    }

    async Task HandOverAsync(Request request, TimeSpan within, CancellationToken hurry)
    {
        using var timeout = app.Timeout(within, hurry);
        Task handover = loop.AskAsync(request, timeout.Token);
        await handover.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Ends the host app's code, and waits until others have its places, where there are any who may.</summary>
    async Task HandOverWorkloadsAsync(CancellationToken hurry)
    {
        if (inProcess is null) return;
        HashSet<PodId> had = [];
        var reserve = TellWithin < options.LeaveWithin / 4 ? TellWithin : options.LeaveWithin / 4;
        var mayTake = Left - reserve;
        if (!await UntilAsync(view => HasEnded(view, had), mayTake > TimeSpan.Zero ? mayTake : TimeSpan.Zero, hurry).ConfigureAwait(false))
        {
            inProcess.EndGraces();
            await UntilAsync(view => HasEnded(view, had), TellWithin, CancellationToken.None).ConfigureAwait(false);
        }
        await UntilAsync(view => IsTakenOver(view, had), Left < TakenOverWithin ? Left : TakenOverWithin, hurry).ConfigureAwait(false);
    }

    /// <summary>Says goodbye and waits until nothing runs here any more.</summary>
    public async Task LeaveAsync(CancellationToken hurry)
    {
        loop.Leave(NodeInput.LeaveRequested());
        var reserve = options.LeaveWithin / 4; // Pods get it even after a long handover of queues.
        await UntilAsync(HasLeft, Left > reserve ? Left : reserve, hurry).ConfigureAwait(false);
        await BeHeardAsync(hurry).ConfigureAwait(false);
    }

    /// <summary>Says that the process stops and that its pods run on, for its next life to take up.</summary>
    public async Task GoAwayAsync(CancellationToken hurry)
    {
        if (loop.LiveMembers <= 1) return;
        loop.Leave(NodeInput.AwayRequested());
        await BeHeardAsync(hurry).ConfigureAwait(false);
    }

    /// <summary>A goodbye is a datagram: were it lost, the rumour behind it still gets through in a few rounds.</summary>
    async Task BeHeardAsync(CancellationToken hurry) =>
        await Task.Delay(4 * options.Timings.GossipInterval, app.Time, hurry).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    async Task<bool> UntilAsync(Func<ClusterView, bool> isSo, TimeSpan within, CancellationToken hurry)
    {
        using var patience = app.Timeout(within, hurry);
        try
        {
            for (ClusterView? view = null; view is null || !isSo(view);)
                view = await loop.ChangesSinceAsync(view?.Version ?? 0, patience.Token).ConfigureAwait(false);
            return true;
        }
        catch (Exception ended) when (ended is OperationCanceledException or ChannelClosedException)
        {
            return false; // it took too long, or the node has stopped by itself
        }
    }

    /// <param name="had">Learns which pods it was about.</param>
    static bool HasEnded(ClusterView view, HashSet<PodId> had)
    {
        var hasEnded = true;
        foreach (var pod in view.Pods)
        {
            if (pod.Template.RuntimeClass != RuntimeNames.InProcess
                || pod.Admissions.All(admission => admission.Node != view.Self || admission.Status.HasEnded))
                continue;
            had.Add(pod.Id);
            hasEnded = false;
        }
        return hasEnded;
    }

    static bool IsTakenOver(ClusterView view, HashSet<PodId> had) =>
        view.Pods.All(pod =>
            !had.Contains(pod.Id) || pod.Standing is not null || pod.Deleting || pod.Owner.Kind == DaemonSetKind.Kind
            || !view.Nodes.Any(node => MayTake(node, view.Self, pod)));

    static bool MayTake(NodeView node, NodeId self, PodView pod) =>
        node.Member.IsLive && node.Member.Id != self
        && pod.Template.Containers.All(container => HostedWorkloads.Has(node.Member.Card.Runtimes, container.Image));

    static bool HasLeft(ClusterView view) =>
        view.Nodes.All(node => node.Member.Id != view.Self || node.Member.State == MemberState.Left)
        && view.Pods.All(pod => pod.Admissions.All(admission => admission.Node != view.Self));
}
