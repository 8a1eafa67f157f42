using Gossip.Core.Pods.Access;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Metrics.State;
using Gossip.Kubernetes.Security;
using Gossip.Kubernetes.Security.Access;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.Kubernetes.Metrics;

/// <summary>The paths below <c>/metrics</c>: this node's figures, and the state of the cluster.</summary>
sealed class MetricsEndpoints(ClusterAccess cluster, Authorizer authorizer)
{
    public void Map(Routes routes)
    {
        routes.Get("/metrics", async context => await ScrapeAsync(
            context, await WantsContainersAsync(context) ? MetricSets.Node | MetricSets.Containers : MetricSets.Node));
        routes.Get("/metrics/cadvisor", context => ScrapeAsync(context, MetricSets.Containers));
        routes.Get("/metrics/resource", context => ScrapeAsync(context, MetricSets.Resources));
        routes.Get("/metrics/state", async context =>
        {
            var seen = await cluster.LookAsync(context.RequestAborted);
            return await Scrapes.RespondAsync(context, body => ClusterState.WriteAsync(seen, body, context.RequestAborted, cluster.Clock));
        });
    }

    async Task<ApiAnswer?> ScrapeAsync(HttpContext context, MetricSets sets)
    {
        var seen = await cluster.LookAsync(context.RequestAborted);
        return await Scrapes.OfNodeAsync(context, cluster, seen.Node(seen.View.Self)!.Member, sets);
    }

    /// <summary>
    /// A service account with <c>nodes/metrics</c> is set up for kubelets, as by Prometheus' chart. It scrapes <c>/metrics/cadvisor</c>
    /// too, so the containers in <c>/metrics</c> would count twice in every sum.
    /// </summary>
    async Task<bool> WantsContainersAsync(HttpContext context)
    {
        if (context.Request.Query["containers"] is { Count: > 0 } said)
            return bool.TryParse(said, out var wanted)
                ? wanted
                : throw new RequestRejected(Statuses.BadRequest($"containers must be true or false, not '{said}'"));
        var caller = context.Features.GetRequiredFeature<Caller>();
        if (!Caller.IsServiceAccount(caller.Name, out _, out _)) return true;
        return !KubeletPaths.MayScrape(caller, await authorizer.LookAsync(context.RequestAborted));
    }
}
