using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Instances;

namespace Gossip.Core.Instances;

/// <summary>Says where instances run, or why they do not, from this node's tables.</summary>
sealed class InstanceReader(SlotTable slots, IMemberList members)
{
    const int PageSize = 512;

    public InstanceStatus StatusOf(Instance instance, Instant now)
    {
        if (slots.Instances.SlotOf(instance) is not { } slot)
            return slots.Instances.FindSet(instance.Id.Set) is null
                ? Waiting($"no host has declared {instance.Id.Set} with AddInstances yet")
                : new InstanceStatus(instance, InstancePhase.Asleep);
        if (RunningOn(slot) is { } running) return new InstanceStatus(instance, InstancePhase.Running, running);
        if (slots.Standing(slot, now) is not { } placement) return Waiting(PendingReason.Of(slot, members.NameOf));
        if (members.Find(placement.Node) is not { IsLive: true } host) return Waiting($"its host {members.NameOf(placement.Node)} is down");

        var isBackingOff = placement.Status.Containers.Any(container => container.Reason == PodReasons.CrashLoopBackOff);
        return Waiting(WhyNotReady(placement.Status)) with { Host = host, IsBackingOff = isBackingOff };

        InstanceStatus Waiting(string reason) => new(instance, InstancePhase.Waiting, Reason: reason);
    }

    public StoppedKeys ListStoppedKeys() => new(new(slots.Instances.Spellings.Stopped));

    public InstancePage List(ListInstances list, Instant now)
    {
        // '!' sorts before every hash, and '~' after.
        var rows = slots.Objects.Between(new InstanceId(list.Set, list.After + "!").Name, new InstanceId(list.Set, "~").Name);
        var instances = rows.Where(row => !row.NameConflict)
            .Select(row => InstanceId.Of(row.Name) is { } id ? slots.Instances.Find(id) : null).OfType<Instance>();
        return new InstancePage([.. instances.Take(PageSize).Select(instance => StatusOf(instance, now))]);
    }

    public InstanceCounts Count(Instant now)
    {
        var declared = slots.Objects.OfKind(InstanceSetKind.Kind, InstanceSetKind.Namespace).Select(set => set.Name.Name);
        return new InstanceCounts([.. declared.Union(slots.Instances.Sets).Order(StringComparer.Ordinal).Select(set => Count(set, now))]);
    }

    InstanceSetCount Count(string name, Instant now)
    {
        var all = slots.Instances.Of(name);
        if (slots.Instances.FindSet(name) is not { } set) return new InstanceSetCount(name, 0, all.Count(), 0, StatusOf(all.First(), now));
        int running = 0, waiting = 0;
        InstanceStatus? first = null;
        foreach (var slot in set.Slots)
        {
            if (!slot.IsDesired) continue;
            if (RunningOn(slot) is not null) running++;
            else if (waiting++ == 0) first = StatusOf(slot.Instance!, now);
        }
        return new InstanceSetCount(name, running, waiting, all.Count() - running - waiting, first);
    }

    static string WhyNotReady(AdmissionStatus status)
    {
        if (IsStopping(status)) return "it is stopping here, and then starts again";
        return status.Containers.Select(MessageOf).Append(status.Message).FirstOrDefault(message => message.Length > 0)
            ?? status.Notes.Where(note => note.Reason == PodReasons.SlowStart).Select(note => note.Message).LastOrDefault("it is starting");
    }

    static string MessageOf(ContainerState container) =>
        container is { Reason: PodReasons.CrashLoopBackOff, Last: { } last }
            ? $"its code {(last.Message.Length > 0 ? $"failed with {last.Message}" : "has ended")}, and starts again after a delay"
            : container.Message;

    static bool IsStopping(AdmissionStatus status) => !status.Ready && status.Containers.Any(container => container.Ready);

    /// <summary>Of a pod that is not running: the live host of its next run, if that is placed.</summary>
    public Member? StartingOn(Slot slot, Instant now)
    {
        if (slots.Standing(slot, now) is not { } placement) return null;
        var isEnding = !slot.Counts(placement) || placement.HasEnded || IsStopping(placement.Status);
        return !isEnding && members.Find(placement.Node) is { IsLive: true, Capacity.IsStopping: false } host ? host : null;
    }

    /// <inheritdoc cref="InstanceFound.DrainingOn"/>
    public Member? DrainingOn(Instance instance)
    {
        foreach (var ending in slots.Instances.EndingOf(instance.Id))
        {
            // Only sleep ends a pod and keeps its argument.
            var isReplaced = ending.Instance!.FirstSlot != instance.FirstSlot;
            if (isReplaced && DrainingOn(ending) is { } host) return host;
        }
        return slots.Instances.SlotOf(instance) is { } slot ? DrainingOn(slot) : null;
    }

    Member? DrainingOn(Slot slot)
    {
        foreach (var placement in slot.Admissions)
        {
            var status = placement.Status;
            var isAboutToStop = status.Ready && !(slot.IsDesired && slot.Counts(placement));
            if (!isAboutToStop && !IsStopping(status)) continue;
            if (members.Find(placement.Node) is { IsLive: true } host && status.ToldAs.Boot >= host.Incarnation.Boot) return host;
        }
        return null;
    }

    public Member? RunningOn(Slot slot)
    {
        // A status from before the host's restart is of a run that ended with that process.
        foreach (var placement in slot.Admissions)
            if (placement.IsReady && slot.Counts(placement) && members.Find(placement.Node) is { IsLive: true } host
                && placement.Status.ToldAs.Boot >= host.Incarnation.Boot)
                return host;
        return null;
    }
}
