using Gossip.Core.Primitives;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Security.Access;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Dashboard;

enum DashboardPage : byte
{
    Stream, Pod, PodUsage, Workload, Node, NodeUsage, Service, Host, Group, NodeGroups, ChangeJob, Schedule,
    ChangeSchedule, Queue, PauseQueue, Jobs, Job, JobSchedules, JobSchedule, ChangeJobSchedule, Servers, Namespaces, ChangeFailed,
    AllJobs, RunJobAgain, Drain, HostProblems, Instances,
}

/// <summary>
/// A request that the dashboard serves itself. Authorization and dispatch both read it, so they cannot disagree about a path.
/// </summary>
/// <param name="Subject">The object, queue or schedule that the path names.</param>
/// <param name="Choice">The action or the job state that the path ends with.</param>
sealed record DashboardRoute(DashboardPage Page, Permission Permission, ObjectName Subject = default, string Choice = "")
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
        // Every user may open these five, and each part of them has a permission of its own.
        ("GET", ["stream"]) => new(DashboardPage.Stream, new Permission("get", Path: request.Path.Value!)),
        ("GET", ["host"]) => new(DashboardPage.Host, new Permission("get", Path: request.Path.Value!)),
        ("GET", ["host", "problems"]) => new(DashboardPage.HostProblems, new Permission("get", Path: $"{Root}host")),
        ("GET", ["servers"]) => new(DashboardPage.Servers, new Permission("get", Path: request.Path.Value!)),
        ("GET", ["namespaces"]) => new(DashboardPage.Namespaces, new Permission("get", Path: request.Path.Value!)),
        ("GET", ["pods", var ns, var name]) => OfObject(DashboardPage.Pod, PodKind.Instance, ns, name),
        ("GET", ["services", var ns, var name]) => OfObject(DashboardPage.Service, ServiceKind.Instance, ns, name),
        ("GET", ["nodes", var name]) => OfObject(DashboardPage.Node, NodeKind.Instance, "", name),
        ("GET", ["pods", var ns, var name, "usage"]) => OfUsage(DashboardPage.PodUsage, PodKind.Instance, ns, name),
        ("GET", ["nodes", var name, "usage"]) => OfUsage(DashboardPage.NodeUsage, NodeKind.Instance, "", name),
        ("GET", ["nodes", var name, "groups"]) => OfObject(DashboardPage.NodeGroups, NodeKind.Instance, "", name),
        ("GET", ["nodes", var name, "drain"]) => OfDrain(name, DrainEndpoint.Show) with { Permission = DrainEndpoint.ToFollow },
        ("POST", ["nodes", var name, "drain"]) => OfDrain(name, DrainEndpoint.Start),
        ("POST", ["nodes", var name, "drain", "stop"]) => OfDrain(name, DrainEndpoint.Stop),
        ("GET", ["groups", ("singletons" or "shards" or "queues" or "instances") and var resource, var name]) =>
            new(DashboardPage.Group, Visitor.OnHosts("list", resource), new ObjectName(resource, "", name)),
        ("GET", ["workloads", var kind, var ns, var name]) when WorkloadKindOf(kind) is { } served =>
            OfObject(DashboardPage.Workload, served, ns, name),
        ("GET", ["instances"]) => OfHost(DashboardPage.Instances, Visitor.OnHosts("list", "instances")),
        ("GET", ["queues", var name]) => OfHost(DashboardPage.Queue, Visitor.OnHosts("list", "queues", name: name)),
        ("GET", ["queues", var name, "jobs", var state]) =>
            OfHost(DashboardPage.Jobs, Visitor.OnHosts("get", "queues", state == "failed" ? "failed" : "jobs", name), state),
        ("GET", ["jobs", var state]) =>
            OfHost(DashboardPage.AllJobs, Visitor.OnHosts("get", "queues", state == "failed" ? "failed" : "jobs"), state),
        ("POST", ["queues", var name, "rerun"]) => OfAction(DashboardPage.RunJobAgain, "queues", name, "rerun"),
        ("GET", ["queues", var name, "job"]) => OfHost(DashboardPage.Job, Visitor.OnHosts("get", "queues", "jobs", name)),
        ("POST", ["queues", var name, ("retry" or "run" or "cancel" or "delete") and var action]) =>
            OfAction(DashboardPage.ChangeJob, "queues", name, action),
        ("POST", ["queues", var name, "failed", ("retry" or "delete") and var action]) =>
            OfAction(DashboardPage.ChangeFailed, "queues", name, action),
        ("POST", ["queues", var name, ("pause" or "resume") and var action]) => OfAction(DashboardPage.PauseQueue, "queues", name, action),
        ("GET", ["schedules", var name]) => OfHost(DashboardPage.Schedule, Visitor.OnHosts("list", "schedules", name: name)),
        ("POST", ["schedules", var name, ("run" or "pause" or "resume") and var action]) =>
            OfAction(DashboardPage.ChangeSchedule, "schedules", name, action),
        ("GET", ["job-schedules"]) => OfHost(DashboardPage.JobSchedules, Visitor.OnHosts("list", "jobschedules")),
        // Their names are any text, which a path cannot carry.
        ("GET", ["job-schedule"]) =>
            OfHost(DashboardPage.JobSchedule, Visitor.OnHosts("get", "jobschedules", name: request.Query["name"].ToString())),
        ("POST", ["job-schedule", ("run" or "pause" or "resume" or "delete") and var action]) =>
            OfAction(DashboardPage.ChangeJobSchedule, "jobschedules", request.Query["name"].ToString(), action),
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

    static DashboardRoute OfDrain(string node, string action) =>
        new(DashboardPage.Drain, Visitor.On("patch", NodeKind.Instance, name: node), NodeKind.Instance.Name("", node), action);

    static DashboardRoute OfUsage(DashboardPage page, ServedKind kind, string ns, string name) =>
        new(page, new Permission("get", "metrics.k8s.io", kind.Plural, ns, name), kind.Name(ns, name));

    static DashboardRoute OfAction(DashboardPage page, string resource, string name, string action) =>
        OfHost(page, Visitor.OnHosts("create", resource, action, name), action);

    static DashboardRoute OfHost(DashboardPage page, Permission permission, string choice = "") =>
        new(page, permission, new ObjectName(permission.Resource, "", permission.Name), choice);
}
