using Gossip.Core.Membership;
using Gossip.Core.Templates;
using Gossip.Node.Work;

namespace Gossip.Node.Workloads;

/// <summary>Finds the mistakes in a host app's workloads that would otherwise show only as replicas that never start.</summary>
static class WorkloadCheck
{
    public static IEnumerable<string> Errors(GossipOptions options)
    {
        foreach (var workload in options.Workloads.Values)
        {
            var errors = OptionErrors(workload).Concat(NeighbourErrors(workload, options.Workloads)).ToList();
            errors.AddRange(workload.Instances?.Errors(options) ?? []);
            if (errors.Count == 0 && NameGrammar.IsDnsLabel(workload.Name) && workload.Options.StopWithin >= TimeSpan.Zero)
                errors.AddRange(new Declaration(workload).TemplateErrors());
            errors.AddRange(DeclaredServices.Errors(workload, options));
            var section = workload.Instances is null ? "Workloads" : "Instances";
            foreach (var error in errors) yield return $"{section}: {workload.Name}: {error}";
        }
    }

    /// <exception cref="GossipStartException">The card is too large.</exception>
    public static NodeCard Fit(NodeCard card, GossipOptions options)
    {
        if (HostedWorkloads.Fit(card) is { } fitting) return fitting;
        var isResources = !CardCodec.Fits(card with { Runtimes = [] }) || options.Workloads.Count == 0;
        throw new GossipStartException(isResources ? nameof(GossipOptions.Resources) : "Workloads",
            $"this host's name, resources and {options.Workloads.Count} workloads exceed the {NodeCard.EncodedMax} bytes of node "
            + "metadata. A workload takes 4 bytes, and a resource or device model the length of its name. Use fewer or shorter names, "
            + "or register fewer workloads on this host");
    }

    public static IEnumerable<string> RuleErrors(Placement placement)
    {
        foreach (var error in placement.Required.SelectMany(LabelErrors)) yield return $"OnHostsWith: {error}";
        foreach (var error in placement.Preferred.SelectMany(LabelErrors)) yield return $"PreferHostsWith: {error}";
        foreach (var other in placement.NextTo.Concat(placement.ApartFrom))
            if (!NameGrammar.IsDnsLabel(other)) yield return $"NextTo and ApartFrom take a workload's name, and '{other}' is none";
    }

    static IEnumerable<string> OptionErrors(Workload workload)
    {
        var placement = workload.Options.Placement;
        foreach (var error in placement.Requests.Errors()) yield return $"Requests: {error}";
        foreach (var error in RuleErrors(placement)) yield return error;
        if (WorkTimeout.Error(workload.Options.Timeout) is { } timeout) yield return timeout;
        if (workload is { Program: not null, Options.Timeout: not null })
            yield return "Timeout: applies only to code of the app; limit the time in the container's or process's command";
        if (workload.Options is ContainerOptions { Deadline: not null })
            yield return "WithDeadline: applies only to pods of AddPods, because a replica is restarted; remove the call";
        if (workload.Options is ContainerOptions { Priority: > 0 })
            yield return "WithPriority: applies only to pods of AddPods; remove the call";
        if (workload.Program?.Image is { } image && !ImageName.TryRead(image, out _))
            yield return $"'{image}' is not an image name, such as redis:7 or example.com/team/app:1.2";
        foreach (var error in (workload.Options as ContainerOptions)?.Errors(needsCommand: workload.Program?.Image is null) ?? [])
            yield return error;
        if (workload is { IsOnEveryHost: true, Options.RestartPolicy: RestartPolicy.Once })
            yield return "RestartPolicy: Once is not supported on every host; use OnFailure, which runs until it has returned once";
    }

    static IEnumerable<string> LabelErrors(HostLabel label)
    {
        if (label.Key is null || !NameGrammar.IsLabelKey(label.Key))
            yield return $"'{label.Key}' is not a label name, such as disk or example.com/disk; pass the value as its own argument";
        foreach (var value in label.Values)
            if (value is null || !NameGrammar.IsLabelValue(value))
                yield return $"'{value}' is not a label value (at most 63 letters, digits, '-', '_' and '.')";
    }

    static IEnumerable<string> NeighbourErrors(Workload workload, IDictionary<string, Workload> all)
    {
        var placement = workload.Options.Placement;
        // As in Kubernetes, one pod would have to match every required affinity.
        if (placement.NextTo.Count > 1)
            yield return $"NextTo: takes one workload, not {string.Join(" and ", placement.NextTo)}; put those next to each other";
        foreach (var other in placement.NextTo)
        {
            if (placement.ApartFrom.Contains(other)
                || PlacementOf(other)?.ApartFrom.Contains(workload.Name) == true && other != workload.Name)
                yield return $"it must run both next to and apart from {other}; remove one of the two rules";
            else if (other != workload.Name && WaitsFor(other, []))
                yield return $"NextTo: it waits for {other}, which waits for it in turn, so neither can start; remove one NextTo";
        }

        Placement? PlacementOf(string name) => all.TryGetValue(name, out var found) ? found.Options.Placement : null;

        bool WaitsFor(string name, HashSet<string> seen) =>
            name == workload.Name || seen.Add(name) && PlacementOf(name)?.NextTo.Any(next => WaitsFor(next, seen)) == true;
    }
}
