using System.Text.Json.Nodes;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Kubernetes.Dashboard.Rows;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;

namespace Gossip.Kubernetes.Dashboard.Details;

/// <summary>A Service's page: which endpoints get connections, by the rule that the proxies use, and why the others do not.</summary>
static class ServiceDetails
{
    const int MaxEndpoints = 500;

    sealed record Entry(string? Pod, string Node, string Address, bool IsIn, string Why);

    public static JsonObject? Of(ObjectName name, ClusterIndex cluster, Visitor visitor)
    {
        var given = GivenEndpoints.Of(name, cluster.View);
        if (ServiceRow.ToJson(name, given, cluster, visitor) is not { } page) return null;
        (page["name"], page["namespace"], page["events"]) = (name.Name, name.Namespace, EventList.Of(name, cluster, visitor));
        var isVisible = ServiceRow.SeesEndpoints(name.Namespace, visitor);
        if (SystemService.Find(name, cluster) is { } system)
        {
            (page["createdAt"], page["labels"]) = (RangesRecord.Of(cluster.View)?.Born.UnixMilliseconds, Json.Of(system.Labels));
            (page["selector"], page["source"]) = (null, "manual");
            Entry[] servers = [.. system.Servers.Select(server => new Entry(null, "", server.Address.ToString(), true, "a node"))];
            return Complete(page, ["the nodes serve this Service themselves"], isVisible ? servers : null);
        }
        var service = cluster.Find(name)!;
        var spec = ServiceSpec.Of(service);
        var selector = spec.Type != ServiceType.ExternalName && service[Fields.Selector] is { IsEmpty: false } json
            && Selector.TryRead(json, out _) is { IsEmpty: false } read ? read : null;
        (page["createdAt"], page["labels"]) = (service.CreatedAt.UnixMilliseconds, Json.Field(service, Fields.Labels) ?? new JsonObject());
        page["selector"] = selector is null ? null : Json.Of(selector.Pairs);
        page["source"] = spec.Type == ServiceType.ExternalName ? "externalName" : selector is null ? "manual" : "selector";
        if (spec.Type == ServiceType.ExternalName)
            return Complete(page.With("externalName", spec.Alias), [$"it is a DNS alias for {spec.Alias}, and has no endpoints"], []);

        List<string> notes = cluster.WhyNotBalanced(service) is { Length: > 0 } taken ? [taken] : [];
        if (!isVisible || selector is not null && !visitor.MayList(PodKind.Instance, name.Namespace)) return Complete(page, notes, null);
        var endpoints = ServiceEndpoint.Of(name, spec, cluster.View, given);
        Entry[] entries = [.. OfEndpoints(endpoints, spec, cluster), .. OfOtherPods(name.Namespace, selector, endpoints, cluster)];
        if (SleepStatus.IsServiceAsleep(name, cluster.View)) notes.Add(SleepStatus.AsleepMessage);
        else if (entries.Length == 0)
            notes.Add(selector is null
                ? "it has no selector, and no Endpoints or EndpointSlice gives it an address"
                : $"the selector matches no pod in the namespace {name.Namespace}");
        else if (!entries.Any(entry => entry.IsIn)) notes.Add("no endpoint gets connections");
        if (spec.IsLocalInside) notes.Add("internalTrafficPolicy is Local: a pod reaches only the endpoints on its own node");
        if (spec.IsLocalOutside) notes.Add("externalTrafficPolicy is Local: a node passes outside connections only to its own endpoints");
        return Complete(page, notes, entries);
    }

    static JsonObject Complete(JsonObject page, List<string> notes, Entry[]? entries)
    {
        (page["notes"], page["total"]) = (Json.Texts(notes), entries?.Length ?? 0);
        page["endpoints"] = entries is null ? null : Json.Array(
            entries.OrderBy(entry => entry.IsIn).ThenBy(entry => entry.Pod, StringComparer.Ordinal).Take(MaxEndpoints).Select(entry =>
                new JsonObject { ["address"] = entry.Address, ["in"] = entry.IsIn, ["why"] = entry.Why }
                    .With("pod", entry.Pod).With("node", entry.Node.Length > 0 ? entry.Node : null)));
        return page;
    }

    static IEnumerable<Entry> OfEndpoints(ServiceEndpoint[] endpoints, ServiceSpec spec, ClusterIndex cluster)
    {
        var usable = ServiceEndpoint.Usable(endpoints).ToHashSet(ReferenceEqualityComparer.Instance);
        foreach (var one in endpoints)
        {
            var isUsable = usable.Contains(one);
            string[] missing = [.. spec.Ports.Where(port => one.On(port) == 0).Select(port => one.Pod is null ? port.Name : port.Target)];
            var hasPort = missing.Length == 0 || missing.Length < spec.Ports.Length;
            var why = one switch
            {
                { IsTerminating: true } when isUsable && !one.IsReady => "terminating, but used while no other endpoint is ready",
                { IsTerminating: true } => "terminating",
                { IsServing: false, Pod: { } pod } => Explain("not ready", pod, cluster),
                { IsServing: false } => "marked as not ready",
                { Pod: null } => "listed in an Endpoints or EndpointSlice object",
                _ => "ready",
            };
            if (isUsable && (one.IsTerminating || !one.IsServing) && spec.ShowsUnready) why += "; publishNotReadyAddresses includes it";
            if (missing.Length > 0) why += $"; it has no port named '{string.Join("' or '", missing)}'";
            var key = one.Pod is null ? null : $"{one.Pod.Namespace}/{one.PodName}";
            yield return new Entry(key, one.NodeName, one.Ip, isUsable && hasPort, why);
        }
    }

    /// <summary>The pods that the selector matches, and that are not even endpoints.</summary>
    static IEnumerable<Entry> OfOtherPods(string ns, Selector? selector, ServiceEndpoint[] endpoints, ClusterIndex cluster)
    {
        if (selector is null) return [];
        var listed = endpoints.Select(one => one.PodUid).ToHashSet(StringComparer.Ordinal);
        return from pod in PodInstances.Of(cluster.View.PodIndex.InNamespace(ns), cluster)
               where !listed.Contains(pod.Uid) && selector.Matches(pod.Labels)
               select new Entry(PodRow.KeyOf(pod), pod.NodeName, pod.Ip, false, PodRow.Of(pod, cluster) switch
               {
                   { State: PodRowState.Pending } => $"pending: {pod.PendingBecause}",
                   { State: PodRowState.Terminating } => "terminating",
                   { State: PodRowState.Succeeded or PodRowState.Failed } => "it has ended",
                   { Reason: PodRow.NodeLost } lost => lost.Message,
                   _ => Explain("it has no address yet", pod, cluster),
               });
    }

    static string Explain(string state, PodView pod, ClusterIndex cluster) => PodRow.Of(pod, cluster) switch
    {
        { Message: { Length: > 0 } message } => $"{state}: {message}",
        { State: PodRowState.Starting } => $"{state}: it is starting",
        _ when pod.Standing?.Status.Notes.LastOrDefault(note => note.Reason == "Unhealthy").Message is { } probe => $"{state}: {probe}",
        _ => state,
    };
}
