using Gossip.Core.Primitives;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Security.Access;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Dashboard;

enum DashboardPage : byte
{
    Stream, Pod, PodUsage, Workload, Node, NodeUsage, Service, Host, Group, NodeGroups, FailedItems, RetryItem, RunSchedule,
}

/// <summary>
/// A request that the dashboard serves itself. Authorization and dispatch both read it, so they cannot disagree about a path.
/// </summary>
/// <param name="Subject">The object, queue or schedule that the path names.</param>
sealed record DashboardRoute(DashboardPage Page, Permission Permission, ObjectName Subject = default)
{
    public const string Root = "/gossip/v1/dashboard/";

    public static readonly IReadOnlyList<ServedKind> WorkloadKinds =
    [
        DeploymentKind.Instance, StatefulSetKind.Instance, DaemonSetKind.Instance, ReplicaSetKind.Instance,
        ReplicationControllerKind.Instance, JobKind.Instance, CronJobKind.Instance,
    ];

    /// <summary>Null for any other request, also for one below <see cref="Root"/>.</summary>
    public static DashboardRoute? Of(HttpRequest request) => (request.Method, SegmentsOf(request)) switch
    {
        // Every user may open these two, and each part of them has a permission of its own.
        ("GET", ["stream"]) => new(DashboardPage.Stream, new Permission("get", Path: request.Path.Value!)),
        ("GET", ["host"]) => new(DashboardPage.Host, new Permission("get", Path: request.Path.Value!)),
        ("GET", ["pods", var ns, var name]) => OfObject(DashboardPage.Pod, PodKind.Instance, ns, name),
        ("GET", ["services", var ns, var name]) => OfObject(DashboardPage.Service, ServiceKind.Instance, ns, name),
        ("GET", ["nodes", var name]) => OfObject(DashboardPage.Node, NodeKind.Instance, "", name),
        ("GET", ["pods", var ns, var name, "usage"]) => OfUsage(DashboardPage.PodUsage, PodKind.Instance, ns, name),
        ("GET", ["nodes", var name, "usage"]) => OfUsage(DashboardPage.NodeUsage, NodeKind.Instance, "", name),
        ("GET", ["nodes", var name, "groups"]) => OfObject(DashboardPage.NodeGroups, NodeKind.Instance, "", name),
        ("GET", ["groups", ("singletons" or "shards" or "queues") and var resource, var name]) =>
            new(DashboardPage.Group, Visitor.OnHosts("list", resource), new ObjectName(resource, "", name)),
        ("GET", ["workloads", var kind, var ns, var name]) when WorkloadKindOf(kind) is { } served =>
            OfObject(DashboardPage.Workload, served, ns, name),
        ("GET", ["queues", var name, "failed"]) => OfHost(DashboardPage.FailedItems, Visitor.OnHosts("get", "queues", "failed", name)),
        ("POST", ["queues", var name, "retry"]) => OfHost(DashboardPage.RetryItem, Visitor.OnHosts("create", "queues", "retry", name)),
        ("POST", ["schedules", var name, "run"]) => OfHost(DashboardPage.RunSchedule, Visitor.OnHosts("create", "schedules", "run", name)),
        _ => null,
    };

    /// <summary>The path below <see cref="Root"/>. Empty if it lies elsewhere, or has an empty segment.</summary>
    public static string[] SegmentsOf(HttpRequest request) =>
        request.Path.Value is { } path && path.StartsWith(Root, StringComparison.Ordinal)
        && path[Root.Length..].Split('/') is var segments && !segments.Contains("")
            ? segments
            : [];

    public static ServedKind? WorkloadKindOf(string kind) => WorkloadKinds.FirstOrDefault(served => served.Kind == kind);

    static DashboardRoute OfObject(DashboardPage page, ServedKind kind, string ns, string name) =>
        new(page, Visitor.On("get", kind, ns, name), kind.Name(ns, name));

    static DashboardRoute OfUsage(DashboardPage page, ServedKind kind, string ns, string name) =>
        new(page, new Permission("get", "metrics.k8s.io", kind.Plural, ns, name), kind.Name(ns, name));

    static DashboardRoute OfHost(DashboardPage page, Permission permission) =>
        new(page, permission, new ObjectName(permission.Resource, "", permission.Name));
}
