using System.Collections.Immutable;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Templates;

namespace Gossip.Core.Scheduling;

/// <summary>
/// What is in use on this node, exactly: every pod counts from its admission until its runtime says that nothing of it is left.
/// </summary>
/// <param name="placed">
/// Hears of every claim on <paramref name="node"/> that comes or goes, so that rules between pods count them at once.
/// </param>
sealed class Books(Resources allocatable, PlacedPods? placed = null, NodeId node = default)
{
    readonly Dictionary<PodRun, Claim> claims = [];
    readonly Dictionary<Uid, int> workloads = [];
    readonly PortBook ports = new();
    readonly List<Claim> waiting = [];
    Resources inUse = Resources.Zero;
    Devices devices = allocatable.Devices;
    NodeLoad forecast, present = new(default, default(Load));

    public Resources Allocatable => allocatable;
    public Resources Free => (allocatable - inUse) with { Devices = devices };

    /// <summary>Sets what the node offers. Pods keep what they have, even if that is more than there is now.</summary>
    public void SetAllocatable(Resources offered) => allocatable = offered;

    /// <summary>Without the resources that the node no longer has, whose names would pile up in its announcements.</summary>
    public Resources Announced => Free is { Extended.IsDefaultOrEmpty: false } free
        ? free with { Extended = free.Extended.RemoveAll(part => !Has(part.Name)) } : Free;

    bool Has(string resource) => !allocatable.Extended.IsDefault && allocatable.Extended.Any(one => one.Name == resource);

    public HashSet<HostPort> Ports => ports.Taken;

    public int Count => claims.Count;

    /// <summary>Of the pods alone. They weigh the sum of their forecasts, or what they use now if that is more.</summary>
    public NodeLoad Load => present with { Unrequested = Primitives.Load.Max(forecast.Unrequested, present.Unrequested) };

    /// <summary>How many claims were ever made.</summary>
    public long Admitted { get; private set; }

    /// <param name="now">Null if it is not measured.</param>
    public void SetUse(Claim claim, Load expected, Load? now = null)
    {
        var requests = claim.Template.Requests;
        forecast = forecast.Without(claim.Use, requests).With(expected, requests);
        present = present.Without(claim.PresentUse, requests).With(now ?? expected, requests);
        claim.Use = expected;
        claim.PresentUse = now ?? expected;
    }

    /// <summary>How many claims wait for others to be gone.</summary>
    internal int Waiting => waiting.Count;

    /// <summary>How many pods of a workload are here.</summary>
    public int OfWorkload(Uid workload) => workloads.GetValueOrDefault(workload);
    public Claim? Find(PodRun run) => claims.GetValueOrDefault(run);

    /// <summary>In no order.</summary>
    internal IEnumerable<Claim> Claims => claims.Values;

    /// <summary>Makes a claim. <paramref name="checkRoom"/> false only for what runs already, room or not.</summary>
    /// <param name="devices">Those that it has already; null for those that it would get now.</param>
    public Claim Admit(PodRun run, PodTemplate template, bool checkRoom, DeviceGrant? devices = null)
    {
        Check.That(!checkRoom || ResourceFilter.Fits(template, Free));
        var claim = new Claim { Run = run, Template = template, Devices = devices };
        claims.Add(run, claim);
        placed?.Claim(run.Pod, node);
        inUse += template.Requests;
        SetUse(claim, UseEstimates.Guess(template));
        Admitted++;
        if (template.Device is { } request && (claim.Devices ??= this.devices.Choose(request)) is { } grant)
            this.devices = this.devices.Take(grant, request.Milli);
        foreach (var port in PortsOf(template)) ports.Add(port);
        workloads[run.Pod.Workload] = OfWorkload(run.Pod.Workload) + 1;
        return claim;
    }

    /// <summary>
    /// Makes a claim to room that others still have: both count until the others are gone, so that nobody gets in between and
    /// nothing starts too early.
    /// </summary>
    /// <param name="leaving">Whose room it is to have; those that are gone by now do not matter.</param>
    public Claim AdmitAfter(PodRun run, PodTemplate template, DeviceGrant? devices, IEnumerable<PodRun> leaving)
    {
        var waitsFor = leaving.Where(claims.ContainsKey).ToList();
        var claim = Admit(run, template, checkRoom: waitsFor.Count == 0, devices);
        if (waitsFor.Count == 0) return claim;
        claim.WaitsFor = waitsFor;
        waiting.Add(claim);
        return claim;
    }

    /// <summary>Lets go of a claim; false when there is none.</summary>
    public bool Remove(PodRun run)
    {
        if (!claims.Remove(run, out var claim)) return false;
        for (var i = waiting.Count - 1; i >= 0; i--)
            if (waiting[i] == claim || waiting[i].WaitsFor is { } others && others.Remove(run) && others.Count == 0) waiting.RemoveAt(i);
        placed?.Unclaim(run.Pod);
        inUse -= claim.Template.Requests;
        SetUse(claim, default);
        if (claim.Devices is { } grant) devices = devices.Give(grant, claim.Template.Device!.Milli);
        foreach (var port in PortsOf(claim.Template)) ports.Remove(port);
        HoldPorts(claim, []);
        if (--workloads[run.Pod.Workload] is 0) workloads.Remove(run.Pod.Workload);
        return true;
    }

    /// <summary>Counts a pod's free ports among the host ports, in place of those that it had.</summary>
    public void HoldPorts(Claim claim, ImmutableArray<ChosenPort> chosen)
    {
        foreach (var port in claim.Ports) ports.Remove(new HostPort(port.Number, port.Protocol));
        foreach (var port in chosen) ports.Add(new HostPort(port.Number, port.Protocol));
        claim.Ports = chosen;
    }

    static ReadOnlySpan<HostPort> PortsOf(PodTemplate template) =>
        template.HostPorts.IsDefaultOrEmpty ? [] : template.HostPorts.AsSpan();

    /// <summary>Ports by how many claims have them: one that waits for another's room has its ports as well.</summary>
    sealed class PortBook
    {
        readonly Dictionary<HostPort, int> claims = [];

        public HashSet<HostPort> Taken { get; } = [];

        public void Add(HostPort port)
        {
            claims[port] = claims.GetValueOrDefault(port) + 1;
            Taken.Add(port);
        }

        public void Remove(HostPort port)
        {
            if (--claims[port] > 0) return;
            claims.Remove(port);
            Taken.Remove(port);
        }
    }
}
