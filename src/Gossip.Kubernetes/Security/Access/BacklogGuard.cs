using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Workloads.Scaling;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Dashboard;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Watching;
using ObjectField = Gossip.Core.Kinds.ObjectField;

namespace Gossip.Kubernetes.Security.Access;

/// <summary>
/// Queues are in no namespace, so the right to an autoscaler is no right to a queue's backlog. The status has that number, and whoever
/// writes the spec can make the replica count equal to it.
/// </summary>
static class BacklogGuard
{
    /// <exception cref="NotPermitted">The request sets the spec of an autoscaler for a queue that its sender may not read.</exception>
    public static async ValueTask CheckAsync(Request request, ClusterAccess node, CancellationToken ct)
    {
        var (name, fields) = request switch
        {
            CreateObject create => (create.Name, create.Fields),
            ReplaceObject replace => (replace.Name, replace.Fields),
            CheckWrite check => (check.Name, check.Fields),
            _ => default,
        };
        if (name.Kind != HorizontalPodAutoscalerKind.Instance.Kind || await PermissionsAsync(node, ct) is not { } permissions) return;
        var terms = ScalingTerms.Read(name.Namespace, path => Core.Tables.ObjectRules.Json(fields, path));
        foreach (var metric in terms.Metrics)
        {
            if (metric.Query is not { Source: MetricSource.Backlog, Subject.Name: var queue } || MayRead(permissions, queue)) continue;
            if (await KeepsSpecAsync(name, fields, node, ct)) return;
            throw new NotPermitted($"{name} is forbidden: it scales on the backlog of the queue {queue}, which user "
                + $"\"{permissions.Caller.Name}\" may not read. That needs a ClusterRoleBinding to 'list' queues.gossip.dev");
        }
    }

    /// <summary>The objects without the backlogs that the sender of the current request may not read.</summary>
    public static async ValueTask<IEnumerable<Shown>> HideAsync(IEnumerable<Shown> autoscalers, ClusterAccess node, CancellationToken ct) =>
        await PermissionsAsync(node, ct) is { } permissions ? autoscalers.Select(one => Hide(one, permissions)) : autoscalers;

    static Shown Hide(Shown autoscaler, Permissions permissions)
    {
        var root = autoscaler.Parse();
        var current = root.Below("status", "currentMetrics") as JsonArray ?? [];
        for (var i = 0; i < current.Count; i++)
        {
            var metric = current[i].Below("external", "metric");
            if (metric.Below("name").AsText() != MetricQueries.Backlog) continue;
            // kubectl pairs the entries with the spec's by position.
            if (!MayRead(permissions, metric.Below("selector", "matchLabels", "queue").AsText()))
                current[i] = new JsonObject { ["type"] = "" };
        }
        return autoscaler with { Json = JsonBytes.Plain(root) };
    }

    static async Task<bool> KeepsSpecAsync(ObjectName name, ImmutableArray<ObjectField> fields, ClusterAccess node, CancellationToken ct) =>
        (await node.LookAsync(ct)).Find(name) is { } held
        && JsonNode.DeepEquals(ManifestMapper.ToJson(held)["spec"], ManifestMapper.ToJson(name, "", fields)["spec"]);

    /// <summary>Null if the sender may do everything.</summary>
    static async ValueTask<Permissions?> PermissionsAsync(ClusterAccess node, CancellationToken ct) =>
        node.Admission.Requester?.Caller is { IsMaster: false } caller ? new(caller, await node.Authorizer.LookAsync(ct)) : null;

    static bool MayRead(Permissions permissions, string queue) => permissions.Allow(Visitor.OnHosts("list", "queues", name: queue));
}
