using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.Turns;
using Gossip.Core.View;
using Gossip.Core.Workloads;

namespace Gossip.Core.Sleep;

/// <summary>Counts this node's held connections and starting pods as use of the sleepers that they wait for.</summary>
sealed class WakeRequests(
    SlotTable slots, SleeperViews sleepers, ServiceBook services, IMemberList members, WorkloadFacts facts, LocalUse use)
{
    readonly SortedSet<PodId> startingDependents = [];
    readonly Dictionary<Uid, string?> reportedFailures = []; // looked up only

    public void Forget(Uid workload) => reportedFailures.Remove(workload);

    public WakeStatus Wake(WakeService request, Turn turn)
    {
        List<WakeFailure?> failures = [];
        var service = request.Service;
        if (!sleepers.Index.MaySleep(service)) failures.Add(new WakeFailure("Stopped", "it was deleted, or scaled to 0"));
        foreach (var sleeper in sleepers.Index.Behind(service))
        {
            use.NoteUse(sleeper, turn);
            foreach (var port in request.Ports) use.NoteCall(sleeper, TargetOf(service, port, sleeper), turn);
            failures.Add(FindFailure(sleeper, turn));
        }
        return new WakeStatus(failures.Contains(null) ? null : failures[0]);
    }

    ushort TargetOf(ObjectName service, ushort port, Sleeper sleeper) =>
        services.All.GetValueOrDefault(service) is { IsHeadless: false } spec
        && spec.Ports.FirstOrDefault(one => one.Protocol == PortProtocol.Tcp && one.Number == port) is { Number: > 0 } listed
            ? listed.On(sleeper.Template)
            : port;

    /// <summary>A pod of this node that has yet to start counts as a caller of all that it depends on.</summary>
    public void WakeDependencies(PodId pod, Turn turn)
    {
        startingDependents.Remove(pod);
        if (slots.Find(pod) is not { IsDesired: true } slot || !StartOrder.AppliesTo(slot.Template)) return;
        if (!slot.Admissions.Any(run => run.Node == members.Self && slot.Counts(run) && run.Phase == PodPhase.Pending)) return;
        foreach (var (workload, _) in StartOrder.Before(slot, slots.Objects))
        {
            if (sleepers.Index.Find(workload.Name) is not { } sleeper) continue;
            startingDependents.Add(pod);
            use.NoteUse(sleeper, turn);
            use.NoteCall(sleeper, CalledPorts.Any, turn);
        }
    }

    public void RepeatForDependents(Turn turn)
    {
        foreach (var pod in startingDependents.ToArray()) WakeDependencies(pod, turn);
    }

    WakeFailure? FindFailure(Sleeper sleeper, Turn turn)
    {
        var failure = WakeFailure.Of(slots.Objects.Find(sleeper.Uid)!, slots.Objects, members, turn.Monotonic);
        if (failure is not null && failure.Reason != reportedFailures.GetValueOrDefault(sleeper.Uid))
        {
            var message = $"Connections fail with {failure.Reason}: {failure.Message}";
            facts.Report(sleeper.Uid, new ControllerEvent(IsWarning: true, "FailedWake", message), turn);
            turn.Note(new NodeNote(NoteLevel.Warning, "FailedWake", $"{sleeper.Name.Namespace}/{sleeper.Name.Name}", message));
        }
        reportedFailures[sleeper.Uid] = failure?.Reason;
        return failure;
    }
}
