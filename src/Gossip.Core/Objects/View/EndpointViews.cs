using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Templates;

namespace Gossip.Core.View;

/// <summary>
/// Keeps the endpoints of the Services that have a selector. A pod that changes finds its Services by its labels, so no other Service is
/// looked at.
/// </summary>
sealed class EndpointViews(IMemberList members)
{
    static readonly Comparer<PodView> PodOrder = Comparer<PodView>.Create(PodIndex.ByName);

    readonly Dictionary<ObjectName, Service> services = []; // looked up only
    readonly Dictionary<LabelKey, List<Service>> byLabel = []; // looked up only
    EndpointIndex endpoints = EndpointIndex.Empty;
    ObjectIndex objects = ObjectIndex.Empty;
    PodIndex pods = PodIndex.Empty;

    readonly record struct LabelKey(string Namespace, string Key, string Value);

    /// <param name="Label">One that all of its pods have; empty for a selector that only has expressions.</param>
    /// <param name="Pods">Those that it selects and that have an address, in order of name.</param>
    sealed record Service(ObjectName Name, Selector Selector, LabelKey Label, List<PodView> Pods);

    /// <param name="version">For endpoints that differ from those before.</param>
    public EndpointIndex Build(ObjectIndex newObjects, PodIndex newPods, ulong version)
    {
        HashSet<ObjectName> moved = [], edited = [];
        foreach (var (before, after) in services.Count == 0 ? [] : newPods.Placed.Since(pods.Placed))
        {
            if (before is not null && HasAddress(before)) Move(before, isAdded: false, moved);
            if (after is not null && HasAddress(after)) Move(after, isAdded: true, moved);
        }
        foreach (var (before, after) in newObjects.Since(objects))
            if ((before ?? after)!.Name is var name && ObjectKinds.RoleOf(name) == KindRole.Service) edited.Add(name);
        (objects, pods) = (newObjects, newPods);
        foreach (var name in edited) Read(name);
        List<EndpointsView> removed = [], added = [];
        foreach (var name in moved.Union(edited))
        {
            var before = endpoints.Find(name);
            if (services.TryGetValue(name, out var service))
            {
                var view = new EndpointsView(name, version, Addresses(service, ready: true), Addresses(service, ready: false))
                {
                    Terminating = Terminating(service),
                };
                if (edited.Contains(name) || !before!.HasSameAddresses(view)) added.Add(view);
            }
            else if (before is not null) removed.Add(before);
        }
        return endpoints = endpoints.With(removed, added);
    }

    /// <summary>Whether a Service of the last build selects a pod with these labels.</summary>
    public bool AnySelects(string @namespace, Labels labels) => services.Count > 0 && labels.Append(new("", "")).Any(label =>
        byLabel.GetValueOrDefault(new LabelKey(@namespace, label.Key, label.Value))?.Exists(one => one.Selector.Matches(labels)) == true);

    /// <summary>Of the last build; null for a Service without one.</summary>
    public Selector? SelectorOf(ObjectName service) => services.GetValueOrDefault(service)?.Selector;

    static bool HasAddress(PodView pod) => pod.Admissions.Any(HasAddress);

    static bool HasAddress(Admission run) => run.Has(StatusFlags.HasAddress) && !run.HasEnded;

    /// <summary>An instance that is ending keeps the labels that were written to it.</summary>
    static bool Selects(Selector selector, PodView pod) => pod.Edits is null
        ? selector.Matches(pod.InitialLabels)
        : pod.Admissions.Any(run => selector.Matches(pod.LabelsOf(run.Run.Epoch)));

    void Move(PodView pod, bool isAdded, HashSet<ObjectName> moved)
    {
        var labels = pod.Edits is null ? pod.InitialLabels : LabelsOfRuns(pod);
        foreach (var (key, value) in labels.Append(new("", "")))
        {
            if (!byLabel.TryGetValue(new LabelKey(pod.Namespace, key, value), out var candidates)) continue;
            foreach (var service in candidates)
            {
                if (!Selects(service.Selector, pod)) continue;
                var at = service.Pods.BinarySearch(pod, PodOrder);
                if (isAdded && at < 0) service.Pods.Insert(~at, pod);
                else if (!isAdded && at >= 0) service.Pods.RemoveAt(at);
                moved.Add(service.Name);
            }
        }
    }

    static IEnumerable<KeyValuePair<string, string>> LabelsOfRuns(PodView pod) =>
        pod.Admissions.SelectMany(run => pod.LabelsOf(run.Run.Epoch)).Distinct();

    void Read(ObjectName name)
    {
        if (services.Remove(name, out var old) && byLabel[old.Label].Remove(old) && byLabel[old.Label].Count == 0)
            byLabel.Remove(old.Label);
        var held = objects.Named(name).Where(one => !one.NameConflict).MinBy(one => one.Deleting);
        if (held?[Fields.Selector] is not { IsEmpty: false } json || Selector.TryRead(json, out _) is not { IsEmpty: false } selector)
            return;
        if (held["spec.type"]?.Span.SequenceEqual("\"ExternalName\""u8) == true) return;
        // The label that the fewest Services have: all of one chart may share their first.
        var label = selector.Pairs.Select(pair => new LabelKey(name.Namespace, pair.Key, pair.Value))
            .DefaultIfEmpty(new LabelKey(name.Namespace, "", "")).MinBy(key => byLabel.GetValueOrDefault(key)?.Count ?? 0);
        var selected = old?.Selector == selector
            ? old.Pods
            : pods.PlacedIn(name.Namespace).Where(pod => Selects(selector, pod) && HasAddress(pod));
        var service = services[name] = new Service(name, selector, label, [.. selected]);
        if (!byLabel.TryAdd(label, [service])) byLabel[label].Add(service);
    }

    ImmutableArray<EndpointView> Addresses(Service service, bool ready) =>
        [.. RunsOf(service).Where(run => !run.Deleting && run.Ready == ready).Select(run => EndpointOf(run, run.Standing!, service))];

    ImmutableArray<EndpointView> Terminating(Service service) =>
        [.. RunsOf(service).Where(run => run.Deleting).Select(run => EndpointOf(run, run.Standing!, service))];

    IEnumerable<PodView> RunsOf(Service service)
    {
        foreach (var pod in service.Pods)
        {
            if (pod.Standing is { } standing && Serves(pod, standing, service)) yield return pod;
            if (pod.Others.IsEmpty) continue;
            foreach (var (other, run) in pod.Others.Zip(pod.OtherPods))
                if (!other.IsDoubtful && Serves(pod, other.Placement, service)) yield return run;
        }
    }

    bool Serves(PodView pod, Admission run, Service service) => HasAddress(run) && members.Find(run.Node) is { HasPods: true }
        && (pod.Edits is null || service.Selector.Matches(pod.LabelsOf(run.Run.Epoch)));

    EndpointView EndpointOf(PodView pod, Admission run, Service service) =>
        new(run.Ip, pod.Name, members.NameOf(run.Node), pod.Uid)
        {
            Hostname = HostnameOf(pod, service.Name.Name),
            IsServing = run.IsReady || run.Phase == PodPhase.Running && run.Status.Containers.All(container =>
                container.Ready || pod.Template.Find(container.Name) is not { Role: not ContainerRole.Ephemeral }),
        };

    /// <summary>Only a pod that names the Service as its subdomain has its own name there.</summary>
    static string HostnameOf(PodView pod, string service)
    {
        if (!string.Equals(pod.Template.Subdomain, service, StringComparison.Ordinal)) return "";
        if (JobKind.HostnameOf(pod.Owner, pod.Id, pod.Template) is { } indexed) return indexed;
        if (pod.Template.Hostname.Length > 0) return pod.Template.Hostname;
        return ObjectKinds.WorkloadOf(pod.Owner) is StatefulSetKind ? PodName.Of(pod.Owner, pod.Id).ToString() : "";
    }
}
