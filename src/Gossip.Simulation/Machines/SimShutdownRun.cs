using Gossip.Core;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Shutdown;

namespace Gossip.Simulation.Machines;

/// <summary>
/// Runs the <see cref="ShutdownPlan"/> on a simulated node, as a host with the default options and no shutdown timeout of its own does.
/// Then the machine is switched off.
/// </summary>
internal sealed class SimShutdownRun
{
    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10), ViewInterval = TimeSpan.FromMilliseconds(50);

    readonly SimNode node;
    readonly int life;
    readonly ShutdownPlan plan;

    public SimShutdownRun(SimNode node, bool leaves)
    {
        this.node = node;
        life = node.Life;
        var timeouts = new ShutdownTimeouts(ShutdownTimeouts.DefaultLeaveWithin, hostTimeout: null, node.World.Timings.GossipInterval);
        plan = new ShutdownPlan(timeouts, Now, leaves, canBeCancelled: false);
    }

    public Func<bool> HasRunningJobs { get; init; } = () => false;

    /// <summary>Simulated jobs end as soon as they are cancelled.</summary>
    public Action CancelJobs { get; init; } = () => { };

    /// <summary>The machine goes off right after its goodbye. Lingering would hide a handover that ended too early.</summary>
    public bool ExitsAtGoodbye { get; init; }

    public Action Exited { get; init; } = () => { };

    Instant Now => node.Now.Monotonic;

    public void Begin()
    {
        if (node.IsUp) NextStage();
    }

    void NextStage()
    {
        if (plan.Next(Now, isAlone: node.Machine!.LiveMembers <= 1) is { } steps) ForAll(steps, Perform, NextStage);
        else Exit();
    }

    void Perform(ShutdownStep step, Action done)
    {
        switch (step)
        {
            case ShutdownStep.Announce announce:
                node.World.Handle(node, NodeInput.StopRequested());
                node.Ask(announce.Vote, _ => { });
                done();
                break;
            case ShutdownStep.FinishJobs jobs:
                Until(() => !HasRunningJobs(), Now + jobs.Timeout, PollInterval, () =>
                {
                    CancelJobs();
                    done();
                });
                break;
            case ShutdownStep.Send send:
                var first = Once(done);
                node.Ask(send.Request, _ => first());
                After(send.Timeout, first);
                break;
            case ShutdownStep.HandOverData data:
                ForAll(IDataHandover.All, (kind, over) => HandOver(kind, data, over), done);
                break;
            case ShutdownStep.Leave leave:
                node.World.Handle(node, NodeInput.LeaveRequested());
                Until(() => ExitsAtGoodbye || HasLeft(), Now + leave.Timeout, ViewInterval, () => Linger(leave.Linger, done));
                break;
            case ShutdownStep.GoAway away:
                node.World.Handle(node, NodeInput.AwayRequested());
                Linger(away.Linger, done);
                break;
            case ShutdownStep.StopBackground or ShutdownStep.StopFeatures or ShutdownStep.StopWorkloads:
                done(); // A simulated app has no threads to wait for. Its code ends on the node's events.
                break;
            default:
                throw new InvariantBroken($"the simulator can perform {step}");
        }
    }

    void HandOver(IDataHandover data, ShutdownStep.HandOverData step, Action done)
    {
        var watch = new HandoverWatch(data, Now);
        var isFinished = false;
        var isOver = false;
        watch.BeginWait(step);
        if (data.Finish is { } finish)
            node.Ask(finish, _ =>
            {
                isFinished = true;
                After(TimeSpan.Zero, Count);
            });
        Count();

        void Count()
        {
            if (isOver) return;
            isOver = data.Read(AskNow(data.Count)) is not { } left || watch.OnCount(left, isFinished, Now) == HandoverVerdict.Over;
            if (isOver) done();
            else After(watch.Interval, Count);
        }
    }

    bool HasLeft() => AskNow(Look.Around) is not Seen seen || ShutdownStep.Leave.IsDone(seen.View);

    void Linger(TimeSpan time, Action done) => After(ExitsAtGoodbye ? TimeSpan.FromMilliseconds(1) : time, done);

    void Exit()
    {
        node.Store.CloseCleanly();
        node.LosePower();
        Exited();
    }

    /// <summary>For a request that the node responds to in the same turn.</summary>
    Reply AskNow(Request request)
    {
        Reply? response = null;
        node.Ask(request, reply => response = reply);
        Check.That(response is not null);
        return response;
    }

    /// <summary>Starts all items at once. A response comes within a turn of the node, so the sequel waits for that turn to end.</summary>
    void ForAll<T>(IReadOnlyList<T> items, Action<T, Action> start, Action then)
    {
        var open = items.Count;
        if (open == 0) then();
        foreach (var item in items)
            start(item, () =>
            {
                open--;
                if (open == 0) After(TimeSpan.Zero, then);
            });
    }

    void Until(Func<bool> holds, Instant deadline, TimeSpan interval, Action then)
    {
        if (holds() || Now >= deadline) then();
        else After(interval, () => Until(holds, deadline, interval, then));
    }

    /// <summary>A timer of the process: it waits while that is paused, and dies with it.</summary>
    void After(TimeSpan delay, Action then) => node.World.After(delay, () =>
    {
        if (!node.IsUp || node.Life != life) return;
        if (node.IsPaused) After(PollInterval, then);
        else then();
    });

    static Action Once(Action action)
    {
        var hasRun = false;
        return () =>
        {
            if (hasRun) return;
            hasRun = true;
            action();
        };
    }
}
