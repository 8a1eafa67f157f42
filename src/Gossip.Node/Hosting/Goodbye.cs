using System.Threading.Channels;
using Gossip.Core;
using Gossip.Core.Kinds;
using Gossip.Core.Leases;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Shutdown;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Node.Queues;
using Gossip.Node.Runtimes;

namespace Gossip.Node;

/// <summary>Runs the <see cref="ShutdownPlan"/> on a real node.</summary>
/// <param name="inProcess">Null for a node without code of its host app.</param>
sealed class Goodbye(RunningNode node, GossipOptions options, InProcessRuntime? inProcess, HostApp app)
{
    /// <summary>Only a node whose loop hangs takes this long.</summary>
    static readonly TimeSpan SaveTimeout = TimeSpan.FromSeconds(1);

    readonly Lock gate = new();
    HandoverLoop? handover; // Null until the stop is announced.
    Instant announcedAt;

    public bool HasHandedOverData => handover is { IsComplete: true };

    public void BeginStop() => Announce(ShutdownPlan.Announcement(options.LeavesOnStop));

    /// <param name="hurry">The host's shutdown timeout.</param>
    public Task StopAsync(bool leaves, CancellationToken hurry)
    {
        Instant since;
        lock (gate) since = handover is null ? app.Now.Monotonic : announcedAt;
        return RunAsync(new ShutdownPlan(node.Features.Timeouts, since, leaves, hurry.CanBeCanceled), hurry);
    }

    async Task RunAsync(ShutdownPlan plan, CancellationToken hurry)
    {
        while (plan.Next(app.Now.Monotonic, isAlone: node.Loop.LiveMembers <= 1) is { } steps)
        {
            await Task.WhenAll(steps.Select(step => PerformAsync(step, hurry))).ConfigureAwait(false);
            if (plan.Stage != ShutdownStage.HandOverData || node.Loop.LiveMembers <= 1) continue;

            // Once this node has left, the keys of handlers that ignore their token start elsewhere.
            // So it stays until they or the process end, but its host need not wait.
            if (node.Features.Get<QueueFeature>().ExclusiveRuns() is not { IsCompleted: false } runs) continue;
            _ = runs.ContinueWith(_ => RunAsync(plan, CancellationToken.None), TaskScheduler.Default);
            return;
        }
        if (node.LastingFolder is not null)
            await SendAsync(new ShutdownStep.Send(new SaveGrants(), SaveTimeout), CancellationToken.None).ConfigureAwait(false);
        if (options.SuspendsOnStop) await node.RemovePodsAsync().ConfigureAwait(false);
        await node.EndAsync().ConfigureAwait(false);
    }

    Task PerformAsync(ShutdownStep step, CancellationToken hurry)
    {
        if (step is ShutdownStep.Announce announce)
        {
            Announce(announce);
            return Task.CompletedTask;
        }
        return step switch
        {
            ShutdownStep.FinishJobs jobs => node.Features.Get<QueueFeature>().DrainAsync(jobs, hurry),
            ShutdownStep.StopBackground => node.StopBackgroundAsync(),
            ShutdownStep.Send send => SendAsync(send, hurry),
            ShutdownStep.StopWorkloads pods => StopWorkloadsAsync(pods, hurry),
            ShutdownStep.StopFeatures features => node.Features.StopAsync(features, hurry),
            ShutdownStep.HandOverData data => handover!.FinishAsync(data, hurry),
            ShutdownStep.Leave leave => LeaveAsync(leave, hurry),
            ShutdownStep.GoAway away => GoAwayAsync(away, hurry),
            _ => throw new InvariantBroken($"a host can perform {step}"),
        };
    }

    void Announce(ShutdownStep.Announce step)
    {
        lock (gate)
        {
            if (handover is not null) return;
            announcedAt = app.Now.Monotonic;
            handover = new HandoverLoop(node.Loop, options, app, node.LastingFolder);
            node.Loop.Leave(NodeInput.StopRequested());
            _ = node.Loop.AskAsync(step.Vote, CancellationToken.None);
            node.Features.BeginStop();
        }
    }

    async Task SendAsync(ShutdownStep.Send step, CancellationToken hurry)
    {
        using var timeout = app.Timeout(step.Timeout, hurry);
        Task response = node.Loop.AskAsync(step.Request, timeout.Token);
        await response.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Ends the host app's code, and waits until others have its places, where there are any who may.</summary>
    async Task StopWorkloadsAsync(ShutdownStep.StopWorkloads step, CancellationToken hurry)
    {
        if (inProcess is null) return;
        HashSet<PodId> had = [];
        if (!await UntilAsync(view => HasEnded(view, had), step.Timeout, hurry).ConfigureAwait(false))
        {
            inProcess.EndGraces();
            await UntilAsync(view => HasEnded(view, had), ShutdownStep.StopWorkloads.ReportTimeout, CancellationToken.None)
                .ConfigureAwait(false);
        }
        await UntilAsync(view => IsTakenOver(view, had), step.TakeoverTimeout(app.Now.Monotonic), hurry).ConfigureAwait(false);
    }

    /// <summary>Says goodbye and waits until nothing runs here any more.</summary>
    async Task LeaveAsync(ShutdownStep.Leave step, CancellationToken hurry)
    {
        await node.WithdrawConditionsAsync(hurry).ConfigureAwait(false);
        node.Loop.Leave(NodeInput.LeaveRequested());
        await UntilAsync(ShutdownStep.Leave.IsDone, step.Timeout, hurry).ConfigureAwait(false);
        await LingerAsync(step.Linger, hurry).ConfigureAwait(false);
        await node.RemovePodsAsync().ConfigureAwait(false);
    }

    Task GoAwayAsync(ShutdownStep.GoAway step, CancellationToken hurry)
    {
        node.Loop.Leave(NodeInput.AwayRequested());
        return LingerAsync(step.Linger, hurry);
    }

    async Task LingerAsync(TimeSpan time, CancellationToken hurry) =>
        await Task.Delay(time, app.Time, hurry).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    async Task<bool> UntilAsync(Func<ClusterView, bool> isSo, TimeSpan within, CancellationToken hurry)
    {
        using var patience = app.Timeout(within, hurry);
        try
        {
            for (ClusterView? view = null; view is null || !isSo(view);)
                view = await node.Loop.ChangesSinceAsync(view?.Version ?? 0, patience.Token).ConfigureAwait(false);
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
                || pod.Admissions.All(admission => admission.Node != view.Self || admission.HasEnded))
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
}
