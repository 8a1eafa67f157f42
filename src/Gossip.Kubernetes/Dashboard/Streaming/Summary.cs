using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Gossip.Core.KindPods;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Kubernetes.Dashboard.Hosts;
using Gossip.Kubernetes.Dashboard.Rows;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Security.Access;

namespace Gossip.Kubernetes.Dashboard.Streaming;

/// <summary>Makes the frames of one stream. It keeps the view that the client has, and no rows, because views share their data.</summary>
sealed class Summary(Visitor visitor, ClusterIndex first)
{
    static readonly Permission NodeUsage = new("list", "metrics.k8s.io", "nodes");

    readonly Problems problems = new(visitor);

    /// <summary>Of the last difference, what has not fitted a frame yet. A row is null if it is gone.</summary>
    readonly Queue<(string Section, string Key, JsonNode? Row)> unsent = [];

    ImmutableDictionary<string, NodeUse> shownUsage = ImmutableDictionary<string, NodeUse>.Empty;
    JsonNode? shownProblems;
    bool hasBegun;

    public ClusterIndex Shown { get; private set; } = first;

    /// <summary>The next frame continues the last difference, and must be given the same view.</summary>
    public bool HasMore => unsent.Count > 0;

    public JsonObject Next(ClusterIndex cluster, UsageSampler usage, long now, int maxRows)
    {
        var frame = new JsonObject { ["now"] = now };
        if (!hasBegun) Begin(frame, now);
        else if (HasMore || cluster != Shown) frame["changed"] = true;
        if (cluster != Shown) Compare(new ClusterChange(Shown, cluster), now);
        for (var room = hasBegun ? maxRows : int.MaxValue; room > 0 && unsent.TryDequeue(out var next); room--)
        {
            var parent = next.Row is null ? frame["gone"] ??= new JsonObject() : frame;
            (parent[next.Section] ??= new JsonArray()).AsArray().Add(next.Row ?? (JsonNode)next.Key);
        }
        if (!HasMore) unsent.TrimExcess();
        (Shown, hasBegun) = (cluster, true);
        if (problems.List(cluster, now) is var listed && !JsonNode.DeepEquals(listed, shownProblems))
            frame["problems"] = (shownProblems = listed).DeepClone();
        if (visitor.MayList(NodeKind.Instance) && visitor.May(NodeUsage)) frame.With("usage", Compare(usage.Read(cluster.View)));
        return frame;
    }

    void Begin(JsonObject frame, long now)
    {
        var view = Shown.View;
        var seesPods = visitor.MayList(PodKind.Instance) ? "all"
            : NamespaceKind.Initial.Concat(view.ObjectIndex.OfKind(NamespaceKind.Instance.Kind).Select(held => held.Name.Name))
                .Any(ns => visitor.MayList(PodKind.Instance, ns)) ? "some"
            : "none";
        var seesNodes = visitor.MayList(NodeKind.Instance);
        (frame["reset"], frame["user"]) = (true, visitor.Caller.Name);
        frame["self"] = seesNodes ? Shown.Node(view.Self)?.Member.Name ?? "" : "";
        frame["sees"] = new JsonObject { ["nodes"] = seesNodes, ["pods"] = seesPods, ["host"] = HostPage.IsVisibleTo(visitor) };
        foreach (var section in (string[])["nodes", "workloads", "pods", "services"]) frame[section] = new JsonArray();

        if (seesNodes)
            foreach (var node in view.Nodes) AddNode(null, node, Shown, Shown);
        foreach (var held in DashboardRoute.WorkloadKinds.SelectMany(kind => Shown.ObjectsOf(kind.Kind)).DistinctBy(held => held.Name))
            AddWorkload(held.Name, null, Shown);
        PodView[] pods = [.. view.PodIndex.All.Where(IsVisible)];
        foreach (var pod in pods) problems.Pods.OnPod(pod.Id, pod, Shown, now, isFirstSight: true);
        foreach (var pod in PodInstances.Of(pods, Shown)) unsent.Enqueue(("pods", "", PodRow.ToJson(pod, Shown, visitor)));
        var services = Shown.ObjectsOf(ServiceKind.Instance.Kind).Select(held => held.Name);
        AddServices(services.Union([SystemService.Api, SystemService.Dns]), Shown);
    }

    void Compare(ClusterChange change, long now)
    {
        var (before, after) = (change.Before, change.After);
        var lostOrBack = CompareNodes(change);
        var onThoseNodes = lostOrBack.Count == 0
            ? []
            : after.View.PodIndex.Placed.Where(pod => pod.Admissions.Any(held => lostOrBack.Contains(held.Node)));
        var claimed = change.Names(Core.Kinds.PodClaimKind.Kind).SelectMany(claim => PodIds.ClaimedBy(claim, after.View));
        PodView[] pods = [.. change.Pods.Concat(onThoseNodes).Concat(claimed)];

        var owners = DashboardRoute.WorkloadKinds.SelectMany(kind => change.Names(kind.Kind)).Union(pods.Select(pod => pod.Owner));
        foreach (var owner in owners) AddWorkload(owner, before, after);

        pods = Array.FindAll(pods, IsVisible);
        foreach (var id in pods.Select(pod => pod.Id).Distinct()) problems.Pods.OnPod(id, after.View.PodIndex.Find(id), after, now);
        var names = from pod in pods from name in PodInstances.NamesOf(pod, after) select PodKind.Instance.Name(pod.Namespace, name);
        foreach (var name in names.Distinct()) Add("pods", Json.KeyOf(name), RowOf(name, before), RowOf(name, after));

        var withWrittenEndpoints = GivenEndpoints.Changed(before.View, after.View);
        var services = change.Services.Union(after.View.Sleepers.Since(before.View.Sleepers));
        AddServices(services.Union(withWrittenEndpoints).Union(lostOrBack.Count > 0 ? [SystemService.Api] : []), after);

        JsonNode? RowOf(ObjectName name, ClusterIndex cluster) =>
            PodInstances.Find(name, cluster) is { } pod ? PodRow.ToJson(pod, cluster, visitor) : null;
    }

    /// <summary>Returns the nodes whose state has changed.</summary>
    HashSet<NodeId> CompareNodes(ClusterChange change)
    {
        var (before, after, isVisible) = (change.Before, change.After, visitor.MayList(NodeKind.Instance));
        var mayAllDiffer = before.View.Voters != after.View.Voters || change.Touches(Core.Kinds.NodeKind.ConditionsKind);
        HashSet<NodeId> changed = [];
        var pairs = after.View.Nodes.Select(node => (Old: before.Node(node.Member.Id), New: (NodeView?)node))
            .Concat(before.View.Nodes.Where(node => after.Node(node.Member.Id) is null).Select(node => ((NodeView?)node, (NodeView?)null)));
        foreach (var (old, node) in pairs)
        {
            if (old?.Member.State != node?.Member.State) changed.Add((old ?? node)!.Member.Id);
            if (isVisible && (mayAllDiffer || !ReferenceEquals(old?.Member, node?.Member) || old!.Unschedulable != node!.Unschedulable))
                AddNode(old, node, before, after);
        }
        return changed;
    }

    JsonObject? Compare(ImmutableDictionary<string, NodeUse> usage)
    {
        if (ReferenceEquals(usage, shownUsage)) return null;
        var changed = new JsonObject();
        foreach (var (name, use) in usage.Except(shownUsage)) changed[name] = use.ToJson();
        foreach (var name in shownUsage.Keys.Where(name => !usage.ContainsKey(name))) changed[name] = null;
        shownUsage = usage;
        return changed.Count > 0 ? changed : null;
    }

    bool IsVisible(PodView pod) => visitor.MayList(PodKind.Instance, pod.Namespace);

    void AddNode(NodeView? old, NodeView? node, ClusterIndex before, ClusterIndex after)
    {
        var name = (old ?? node)!.Member.Name;
        problems.OnNode(name, node, after.View);
        Add("nodes", name, old is null ? null : NodeRow.ToJson(old, before.View, visitor),
            node is null ? null : NodeRow.ToJson(node, after.View, visitor));
    }

    void AddWorkload(ObjectName name, ClusterIndex? before, ClusterIndex after)
    {
        if (DashboardRoute.WorkloadKindOf(name.Kind) is not { } kind || !visitor.MayList(kind, name.Namespace)) return;
        var row = after.Find(name) is { } held ? WorkloadRow.Of(held, after) : null;
        problems.OnWorkload(name, row);
        Add("workloads", name.ToString(), before?.Find(name) is { } old ? WorkloadRow.Of(old, before).ToJson() : null, row?.ToJson());
    }

    void AddServices(IEnumerable<ObjectName> names, ClusterIndex cluster)
    {
        foreach (var name in names.Where(name => visitor.MayList(ServiceKind.Instance, name.Namespace)))
        {
            var given = GivenEndpoints.Of(name, cluster.View);
            unsent.Enqueue(("services", Json.KeyOf(name), ServiceRow.ToJson(name, given, cluster, visitor)));
        }
    }

    void Add(string section, string key, JsonNode? before, JsonNode? after)
    {
        if (!JsonNode.DeepEquals(before, after)) unsent.Enqueue((section, key, after));
    }
}
