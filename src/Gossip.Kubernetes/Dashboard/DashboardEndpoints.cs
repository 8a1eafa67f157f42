using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Dashboard.Details;
using Gossip.Kubernetes.Dashboard.Hosts;
using Gossip.Kubernetes.Dashboard.Streaming;
using Gossip.Kubernetes.Draining;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Security.Access;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Dashboard;

/// <summary>The paths under <c>/gossip/v1/dashboard/</c>. Only a drain goes on after its request has ended.</summary>
sealed class DashboardEndpoints(ClusterAccess node, Authorizer authorizer, NodeDrains drains)
{
    readonly UsageSampler usage = new(node);
    readonly HostPage hosts = new(node);

    public void Map(Routes routes) => routes.Map(DashboardRoute.Root + "{**rest}", RespondAsync);

    /// <inheritdoc cref="DashboardAction.TranslateAsync"/>
    public async Task TranslateAsync(DashboardAction action, HttpContext context) =>
        await action.TranslateAsync(context, node, await VisitorOfAsync(context));

    async Task<Visitor> VisitorOfAsync(HttpContext context) => new(context, await authorizer.LookAsync(context.RequestAborted));

    async Task<ApiAnswer?> RespondAsync(HttpContext context)
    {
        if (DashboardRoute.Of(context.Request) is not { } route) return Statuses.NotFoundPath(context.Request.Path);
        var (visitor, name) = (await VisitorOfAsync(context), route.Subject.Name);
        switch (route.Page)
        {
            case DashboardPage.Stream:
                await new SummaryStream(context, node, authorizer, visitor, usage).RunAsync();
                return null;
            case DashboardPage.Drain: return await new DrainEndpoint(context, node, drains, visitor, route).RespondAsync();
            case DashboardPage.Host: return new ApiAnswer(200, await hosts.ShowAsync(visitor, context.RequestAborted));
            case DashboardPage.HostProblems: return new ApiAnswer(200, await hosts.ListProblemsAsync(visitor, context.RequestAborted));
            case DashboardPage.Instances: return await InstancePages.SearchAsync(node, context.Request.Query, context.RequestAborted);
            case DashboardPage.Group when route.Subject.Kind == InstancePages.Resource:
                return await InstancePages.ExplainAsync(node, name, context.Request.Query["key"].ToString(), context.RequestAborted);
            case DashboardPage.Group: return await hosts.ExplainAsync(route.Subject.Kind, name, context.RequestAborted);
            case DashboardPage.ChangeJob: return await HostActions.ChangeJobAsync(context, node, visitor, name, route.Choice);
            case DashboardPage.Schedule: return await hosts.ShowScheduleAsync(name, visitor, context.RequestAborted);
            case DashboardPage.ChangeSchedule: return await HostActions.ChangeScheduleAsync(context, node, visitor, name, route.Choice);
            case DashboardPage.Queue or DashboardPage.PauseQueue or DashboardPage.Jobs or DashboardPage.Job or DashboardPage.ChangeFailed:
            case DashboardPage.AllJobs or DashboardPage.RunJobAgain:
            case DashboardPage.JobSchedules or DashboardPage.JobSchedule or DashboardPage.ChangeJobSchedule:
                return await new JobEndpoints(context, node, hosts, visitor, route).RespondAsync();
        }
        var cluster = await node.LookAsync(context.RequestAborted);
        JsonObject? details = route.Page switch
        {
            DashboardPage.Servers => ClientHints.Servers(cluster.View, context.Connection.RemoteIpAddress),
            DashboardPage.Namespaces => ClientHints.Namespaces(cluster.View, visitor),
            DashboardPage.Pod => PodDetails.Of(route.Subject, cluster, visitor),
            DashboardPage.Workload => WorkloadDetails.Of(route.Subject, cluster, visitor),
            DashboardPage.Node => NodeDetails.Of(name, cluster, visitor),
            DashboardPage.PodUsage => await UsageDetails.OfPodAsync(route.Subject, cluster, node, context.RequestAborted),
            DashboardPage.NodeUsage => await UsageDetails.OfNodeAsync(name, cluster, node, context.RequestAborted),
            DashboardPage.NodeGroups => await hosts.ListOnAsync(name, cluster, visitor, context.RequestAborted),
            _ => ServiceDetails.Of(route.Subject, cluster, visitor),
        };
        return details is null ? Statuses.NotFound(ServedKinds.Of(route.Subject.Kind)!, name) : new ApiAnswer(200, details);
    }
}
