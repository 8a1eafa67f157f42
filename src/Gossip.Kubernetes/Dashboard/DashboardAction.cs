using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Security.Access;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Dashboard;

/// <summary>
/// A button of the dashboard. Its request is turned into the one that kubectl sends: the path before authorization, and the body after it.
/// So roles, admission and the audit log see no difference.
/// </summary>
sealed record DashboardAction(string Verb, ServedKind Kind, ObjectName Subject)
{
    public const string RestartedAt = "kubectl.kubernetes.io/restartedAt";

    /// <summary>Null if the request is no action, and then it stays as it is.</summary>
    public static DashboardAction? Rewrite(HttpRequest request)
    {
        var action = (request.Method, DashboardRoute.SegmentsOf(request)) switch
        {
            ("GET", ["pods", var ns, var name, ("log" or "exec") and var verb]) => Of(verb, PodKind.Instance, ns, name),
            ("POST", ["pods", var ns, var name, "evict"]) => Of("evict", PodKind.Instance, ns, name),
            ("POST", ["nodes", var name, ("cordon" or "uncordon") and var verb]) => Of(verb, NodeKind.Instance, "", name),
            ("POST", ["workloads", var kind, var ns, var name, ("scale" or "restart" or "undo") and var verb])
                when DashboardRoute.WorkloadKindOf(kind) is { } served => Of(verb, served, ns, name),
            _ => null,
        };
        if (action is null) return null;
        var scope = action.Kind.Namespaced ? $"/namespaces/{action.Subject.Namespace}" : "";
        var below = action.Verb switch { "log" or "exec" or "scale" => $"/{action.Verb}", "evict" => "/eviction", _ => "" };
        request.Path = new PathString($"/{action.Kind.Root}{scope}/{action.Kind.Plural}/{action.Subject.Name}{below}");
        if (request.Method == "GET") return action;
        request.QueryString = QueryString.Create("fieldManager", "gossip-dashboard");
        if (action.Verb != "evict") request.Method = "PATCH";
        return action;
    }

    /// <summary>The kind that kubectl lists for a workload's history. Null for workloads without rollouts.</summary>
    public static ServedKind? HistoryKindOf(ServedKind kind) => kind switch
    {
        DeploymentKind => ReplicaSetKind.Instance,
        StatefulSetKind or DaemonSetKind => ControllerRevisionKind.Instance,
        _ => null,
    };

    public static bool IsPaused(ObjectView workload) => workload["spec.paused"]?.Span.SequenceEqual("true"u8) == true;

    /// <summary>Replaces the body of a request that was authorized.</summary>
    /// <exception cref="RequestRejected">The body is wrong, or the action is not possible.</exception>
    public async Task TranslateAsync(HttpContext context, ClusterAccess node, Visitor visitor)
    {
        if (Verb != "log") ActionBody.RejectIfReadOnly(visitor);
        if (Verb is "log" or "exec") return;
        var sent = await ActionBody.ReadAsync(context.Request);
        var body = JsonBytes.Of(Verb switch
        {
            "evict" => new JsonObject { ["apiVersion"] = "policy/v1", ["kind"] = "Eviction", ["metadata"] = Metadata() },
            "cordon" => Spec("unschedulable", true),
            "uncordon" => Spec("unschedulable", null),
            "scale" => Spec("replicas", sent["replicas"].AsInteger() ?? throw ActionBody.Bad("replicas: must be a whole number")),
            _ => await RolloutAsync(sent, node, visitor, context.RequestAborted),
        });
        context.Request.ContentType =
            Verb switch { "evict" => MediaTypes.Json, "scale" => MediaTypes.MergePatch, _ => MediaTypes.StrategicMergePatch };
        (context.Request.Body, context.Request.ContentLength) = (new MemoryStream(body), body.Length);
    }

    static DashboardAction Of(string verb, ServedKind kind, string ns, string name) => new(verb, kind, kind.Name(ns, name));

    static JsonObject Spec(string field, JsonNode? value) => new() { ["spec"] = new JsonObject { [field] = value } };

    static JsonObject Annotation(string key, string? value) => new() { ["annotations"] = new JsonObject { [key] = value } };

    JsonObject Metadata() => new()
    {
        ["name"] = Subject.Name,
        ["namespace"] = Subject.Namespace,
        ["annotations"] = new JsonObject { [Core.Templates.AnnotationReader.Handover] = "stop-first" },
    };

    async Task<JsonObject> RolloutAsync(JsonObject sent, ClusterAccess node, Visitor visitor, CancellationToken cancel)
    {
        var history = HistoryKindOf(Kind) ?? throw ActionBody.Bad($"a {Kind.Kind} has no rollouts, so {Verb} is not possible");
        var cluster = await node.RefreshAsync(Subject, cancel);
        var workload = cluster.Find(Subject) ?? throw new RequestRejected(Statuses.NotFound(Kind, Subject.Name));
        if (IsPaused(workload)) throw ActionBody.Bad($"{Subject} is paused: run 'kubectl rollout resume' first");
        if (Verb == "restart")
        {
            var now = ShownTime.Of(node.Clock.GetUtcNow().ToUnixTimeMilliseconds());
            return Spec("template", new JsonObject { ["metadata"] = Annotation(RestartedAt, now) });
        }
        var listing = Visitor.On("list", history, Subject.Namespace);
        if (!visitor.May(listing)) throw new RequestRejected(AccessAnswers.Forbidden(visitor.Caller, AccessRequest.Of(listing)));
        return Undo(workload, Revisions.Of(workload, cluster), sent["revision"]);
    }

    JsonObject Undo(ObjectView workload, IReadOnlyList<RevisionView> revisions, JsonNode? chosen)
    {
        var number = chosen is null ? 0 : chosen.AsInteger() ?? throw ActionBody.Bad("revision: must be a whole number");
        var revision = (number == 0 ? revisions.SkipLast(1).LastOrDefault() : revisions.FirstOrDefault(one => one.Number == number))
            ?? throw ActionBody.Bad(number == 0 ? $"{Subject} has no earlier revision" : $"{Subject} has no revision {number}");
        var template = OriginalTemplate.AsWritten(revision.Json);
        template["$patch"] = "replace";
        var patch = Spec("template", template);
        var cause = Revisions.CauseOf(workload, revision);
        if (cause != Revisions.CauseOf(workload, revisions[^1]))
            patch["metadata"] = Annotation(Revisions.CauseAnnotation, cause.Length > 0 ? cause : null);
        return patch;
    }
}
