using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Instances;
using Gossip.Core.Turns;

namespace Gossip.Core.Instances;

/// <summary>Reports instances that are awake and do not run: on the hosts that have their code, or on all if none has.</summary>
sealed class InstanceHealth(SlotTable slots, IMemberList members, InstanceReader reader) : INodePart, ISlotObserver, IMemberObserver
{
    static readonly TimeSpan ScanInterval = TimeSpan.FromSeconds(4);

    /// <summary>Longer than an auction takes. One that has a host may take as long as a request waits.</summary>
    static readonly TimeSpan MaxUnplaced = TimeSpan.FromSeconds(15), MaxUnready = TimeSpan.FromSeconds(60);

    Dictionary<InstanceId, Instant> waitingSince = []; // looked up only
    HealthProblem? problem;
    Instant nextScan;
    int scannedCount;
    bool hasChanged;

    public void OnSlot(PodId pod, Turn turn) => hasChanged |= pod.Template == InstanceSetKind.TemplateHash;

    public void OnMember(in MemberChange change, Turn turn) => hasChanged |= change.ChangesLiveness && scannedCount > 0;

    public void OnSettled(Turn turn)
    {
        if (turn.Monotonic >= nextScan && (hasChanged || waitingSince.Count > 0 || scannedCount != slots.Instances.Count))
            Scan(turn.Monotonic);
    }

    public void CheckHealth(List<HealthProblem> problems, Now now)
    {
        if (problem is { } found) problems.Add(found);
    }

    void Scan(Instant now)
    {
        nextScan = now + ScanInterval;
        scannedCount = slots.Instances.Count;
        hasChanged = false;
        problem = null;
        var before = waitingSince;
        waitingSince = [];
        foreach (var instance in slots.Instances.Sets.SelectMany(Waiting))
        {
            var since = waitingSince[instance.Id] = before.GetValueOrDefault(instance.Id, now);
            if (problem is null && now - since >= MaxUnplaced && Describe(instance, now - since, now) is { } message)
                problem = new HealthProblem("InstancesWaiting", message);
        }
    }

    IEnumerable<Instance> Waiting(string name)
    {
        if (slots.Instances.FindSet(name) is not { Spec.Template.Containers: [var code, ..] } set) return slots.Instances.Of(name).Take(1);
        var hosts = Array.FindAll(members.Live.ToArray(), member => HostedWorkloads.Has(member.Card.Runtimes, code.Image));
        if (hosts.Length > 0 && !Array.Exists(hosts, host => host.Id == members.Self)) return [];
        return set.Slots.Where(slot => slot.IsDesired && reader.RunningOn(slot) is null).Select(slot => slot.Instance!);
    }

    /// <summary>Not the status's reason, which may quote an exception, and so a secret.</summary>
    string? Describe(Instance instance, TimeSpan waited, Instant now)
    {
        var name = instance.Id.Set;
        if (slots.Instances.SlotOf(instance) is null)
            return $"{name} has instances, but no host has declared it. Deploy a host that calls AddInstances, or stop them";
        var status = reader.StatusOf(instance, now);
        if (status.Host is not { } host)
            return $"no host takes an instance of {name}. Start a host that fits it; 'gossip why {instance.PodName}' shows the reasons";
        return status.IsBackingOff || waited >= MaxUnready
            ? $"the instance {instance.PodName} does not become ready on {host.Name}. See FindAsync, and that host's log"
            : null;
    }
}
