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
        foreach (var (before, after) in newPods.Placed.Since(pods.Placed))
        {
            if (before is not null) Move(before, isAdded: false, moved);
            if (after is not null) Move(after, isAdded: true, moved);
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
                var view = new EndpointsView(name, version, Addresses(service, ready: true), Addresses(service, ready: false));
                if (edited.Contains(name) || !before!.Ready.SequenceEqual(view.Ready) || !before.NotReady.SequenceEqual(view.NotReady))
                    added.Add(view);
            }
            else if (before is not null) removed.Add(before);
        }
        return endpoints = endpoints.With(removed, added);
    }

    static bool HasAddress(PodView pod) => pod is { Deleting: false, Ip.Length: > 0, Phase: PodPhase.Running or PodPhase.Pending };

    void Move(PodView pod, bool isAdded, HashSet<ObjectName> moved)
    {
        if (!HasAddress(pod)) return;
        foreach (var (key, value) in pod.Template.Labels.Append(new("", "")))
            foreach (var service in byLabel.GetValueOrDefault(new LabelKey(pod.Namespace, key, value)) ?? [])
            {
                if (!service.Selector.Matches(pod.Template.Labels)) continue;
                var at = service.Pods.BinarySearch(pod, PodOrder);
                if (isAdded && at < 0) service.Pods.Insert(~at, pod);
                else if (!isAdded && at >= 0) service.Pods.RemoveAt(at);
                moved.Add(service.Name);
            }
    }

    void Read(ObjectName name)
    {
        if (services.Remove(name, out var old) && byLabel[old.Label].Remove(old) && byLabel[old.Label].Count == 0)
            byLabel.Remove(old.Label);
        var held = objects.Named(name).Where(one => !one.NameConflict).MinBy(one => one.Deleting);
        if (held?[Fields.Selector] is not { IsEmpty: false } json || Selector.TryRead(json, out _) is not { IsEmpty: false } selector)
            return;
        // The label that the fewest Services have: all of one chart may share their first.
        var label = selector.Pairs.Select(pair => new LabelKey(name.Namespace, pair.Key, pair.Value))
            .DefaultIfEmpty(new LabelKey(name.Namespace, "", "")).MinBy(key => byLabel.GetValueOrDefault(key)?.Count ?? 0);
        var selected = pods.PlacedIn(name.Namespace).Where(pod => selector.Matches(pod.Template.Labels) && HasAddress(pod));
        var service = services[name] = new Service(name, selector, label, [.. selected]);
        if (!byLabel.TryAdd(label, [service])) byLabel[label].Add(service);
    }

    ImmutableArray<EndpointView> Addresses(Service service, bool ready) =>
    [
        .. service.Pods.Where(pod => pod.Ready == ready && members.Find(pod.Standing!.Node) is { HasPods: true })
            .Select(pod => new EndpointView(pod.Ip, pod.Name, pod.NodeName, pod.Uid)),
    ];
}
