using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Sleep;
using Gossip.Core.Tables;
using Gossip.Core.View;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Dashboard;
using Gossip.Kubernetes.Dashboard.Rows;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Security.Access;
using Gossip.Node.Traffic;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Api;

/// <summary>What the CLI needs of workloads that may sleep: their callers, a wake, and their eviction in a drain.</summary>
sealed class SleepEndpoints(ClusterAccess node, Authorizer authorizer)
{
    const string Path = "/gossip/v1/sleepers/{namespace}/{kind}/{name}";
    const int MaxCallers = 10;

    public void Map(Routes routes)
    {
        MapSleeper(Path, "GET", DescribeAsync);
        MapSleeper(Path + "/wake", "POST", WakeAsync);
        routes.Map("/gossip/v1/nodes/{name}/evict-sleepers", async context =>
            await node.AskAsync(new EvictSleepers(context.Routed("name")), context.RequestAborted) is SleepersEvicted
                ? new ApiAnswer(200, [])
                : Statuses.Unavailable("this node cannot record the eviction of sleeping pods: try another"), "POST");

        void MapSleeper(string path, string method, Func<HttpContext, Sleeper, ClusterView, Task<ApiAnswer>> respond) =>
            routes.Map(path, async context =>
            {
                var name = new ObjectName(context.Routed("kind"), context.Routed("namespace"), context.Routed("name"));
                var view = (await node.LookAsync(context.RequestAborted)).View;
                return (view.Sleepers.Find(name) ?? view.Sleepers.Behind(name).FirstOrDefault()) is { } sleeper
                    ? await respond(context, sleeper, view)
                    : Statuses.NotFound(DeploymentKind.Instance, name.Name);
            }, method);
    }

    async Task<ApiAnswer> WakeAsync(HttpContext context, Sleeper sleeper, ClusterView view)
    {
        var failure = WakeTarget.ServiceOf(sleeper.Name, view) is { } service && node.Pods.Traffic is { } traffic
            ? await SessionWake.WakeAsync(sleeper.Name, service, traffic, context.RequestAborted)
            : "no Service selects it";
        return new ApiAnswer(200, new JsonObject { ["failure"] = failure });
    }

    async Task<ApiAnswer> DescribeAsync(HttpContext context, Sleeper sleeper, ClusterView view)
    {
        var visitor = new Visitor(context, await authorizer.LookAsync(context.RequestAborted));
        var members = view.Nodes.Select(one => one.Member).Where(member => member is { HasPods: true, IsWitness: false }).ToArray();
        var reports = await Task.WhenAll(members.Select(one => node.Pods.CallersAsync(one, sleeper.Services, context.RequestAborted)));
        var callers =
            from report in members.Zip(reports)
            from caller in report.Second ?? []
            where caller.Milli <= sleeper.Timeout.TotalMilliseconds
            orderby caller.Milli
            group (Node: report.First.Name, Seconds: caller.Milli / 1000) by caller.Pod into calls
            let last = calls.First()
            let age = last.Seconds == 0 ? "now" : FormattableString.Invariant($"{last.Seconds} s ago")
            select $"{NameOf(calls.Key, view, visitor)} through node {last.Node}, {age}";
        var unknown = members.Where((_, index) => reports[index] is null)
            .Select(member => $"perhaps callers through node {member.Name}, which does not report them");
        return new ApiAnswer(200, new JsonObject
        {
            ["nodes"] = Json.Texts(sleeper.Nodes),
            ["callers"] = Json.Texts(StartingDependents(sleeper, view).Concat(callers).Concat(unknown).Take(MaxCallers)),
        });
    }

    static IEnumerable<string> StartingDependents(Sleeper sleeper, ClusterView view) =>
        from pod in view.PodIndex.InNamespace(sleeper.Name.Namespace)
        where pod is { Standing: not null, Phase: PodPhase.Pending }
        where pod.Template.DependsOn.Concat(pod.Template.AfterStarted).Intersect(sleeper.Services.Select(service => service.Name)).Any()
        select $"pod {pod.Namespace}/{pod.Name}, which depends on it and has not started";

    static string NameOf(string caller, ClusterView view, Visitor visitor) =>
        view.PodIndex.Placed.Where(pod => pod.Ip == caller && !pod.HasEnded && !pod.Template.HostNetwork).ToArray() is [var only]
        && visitor.MayList(PodKind.Instance, only.Namespace)
            ? $"pod {only.Namespace}/{only.Name} ({caller})"
            : caller;
}
