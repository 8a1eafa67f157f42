using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.Moves;
using Gossip.Core.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Formats.Applying;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Api.Pods;
using Gossip.Kubernetes.Draining;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Plans;
using Gossip.Node.Draining;
using Gossip.Node.Transport;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Api;

/// <summary>What Kubernetes has no word for: the paths under <c>/gossip/v1</c>.</summary>
sealed class GossipEndpoints(ClusterAccess node)
{
    const string Root = "/gossip/v1/";

    /// <summary>A great plan is seconds of work: one at a time, so that the node has the machine's other cores.</summary>
    readonly SemaphoreSlim planning = new(1);

    public void Map(Routes routes)
    {
        routes.Get(Root + "members", async context => await MembersAsync(context.RequestAborted));
        routes.Get(Root + "members/sync", async context => await SyncAsync(context.RequestAborted));
        Show("network", (_, cluster) => new ApiAnswer(200, NetworkDocuments.Network(cluster.View)));
        Find("names/{namespace}/{name}", ServiceKind.Instance, (cluster, ns, name) => NetworkDocuments.Find(cluster.View, ns, name));
        routes.Get(Root + "why/{namespace}/{name}", async context => await ExplainAsync(context));
        Show("ready/{namespace}/{kind}/{name}", (context, cluster) => new ApiAnswer(200, Ready(context, cluster)));
        Find("nodes/{name}/pods", NodeKind.Instance, (cluster, _, name) =>
            JsonSerializer.SerializeToNode(NodePods.Of(cluster.View, name)!, DrainJson.Default.NodePods)?.AsObject());
        routes.Get(Root + "nodes/{name}/files", async context =>
            await EmptyDirFiles.ListAsync(node, context.Routed("name"), context.RequestAborted));
        Show("placements/{namespace?}", (context, cluster) =>
            new ApiAnswer(200, MoveDocuments.Placements(cluster.View, context.Routed("namespace"))));
        Show("moves", (_, cluster) => new ApiAnswer(200, MoveDocuments.Status(cluster)));
        routes.Get(Root + "moves/plan", async context =>
            await MoveDocuments.PlanAsync(
                context.Request.Query["pods"].ToString(), context.Request.Query["evenOut"] != "false", node, context.RequestAborted));
        routes.Get(Root + "network/check", async context =>
            new ApiAnswer(200, NetworkDocuments.Check(await node.Pods.CheckNetworkAsync(context.RequestAborted))));
        routes.Get(Root + "pods/{namespace}/{name}/copy", context =>
            PodStreams.CopyAsync(context, node.Pods, context.Routed("namespace"), context.Routed("name")));
        routes.Map(Root + "voters", async context =>
            await VotersEndpoint.AnswerAsync(context.Request, node, context.RequestAborted), "GET", "POST");
        routes.Map(Root + "invite", async context => await InviteAsync(context.Request, context.RequestAborted), "POST");
        routes.Map(Root + "addresses", async context =>
            await AddressesEndpoint.AnswerAsync(context.Request, node, context.RequestAborted), "GET", "POST");
        routes.Map(Root + "plan", async context => await PlanAsync(context.Request, context.RequestAborted), "POST");

        void Show(string pattern, Func<HttpContext, ClusterIndex, ApiAnswer> answer) =>
            routes.Get(Root + pattern, async context => answer(context, await node.LookAsync(context.RequestAborted)));

        void Find(string pattern, ServedKind kind, Func<ClusterIndex, string, string, JsonObject?> find) =>
            Show(pattern, (context, cluster) => find(cluster, context.Routed("namespace"), context.Routed("name")) is { } found
                ? new ApiAnswer(200, found)
                : Statuses.NotFound(kind, context.Routed("name")));
    }

    async Task<ApiAnswer> MembersAsync(CancellationToken cancel)
    {
        var cluster = await node.LookAsync(cancel);
        var own = node.HasPodAccess ? await node.AskAsync(new ReadPresentUse(), cancel) as PresentUse : null;
        return new ApiAnswer(200, GossipDocuments.Members(cluster.View, own?.Node.Used));
    }

    async Task<ApiAnswer> InviteAsync(HttpRequest request, CancellationToken cancel)
    {
        if (!IPEndPoint.TryParse(request.Query["seed"].ToString(), out var seed)) return Statuses.BadRequest("seed must be IP:PORT");
        return await node.AskAsync(new InviteSeed(seed.ToNodeAddress()), cancel) is Refused refused
            ? Statuses.Unavailable(refused.Message)
            : new ApiAnswer(200, new JsonObject());
    }

    async Task<ApiAnswer> SyncAsync(CancellationToken cancel) => await node.AskAsync(new ReadHealth(), cancel) is HealthProblems health
        ? new ApiAnswer(200, new JsonObject { ["catchingUp"] = health.IsCatchingUp, ["cutOff"] = health.IsCutOff })
        : Statuses.Unavailable("the node is starting or stopping");

    /// <summary>Whoever may list a namespace's pods may ask, so only workloads and Services are looked up.</summary>
    static JsonObject Ready(HttpContext context, ClusterIndex cluster)
    {
        var name = new ObjectName(context.Routed("kind"), context.Routed("namespace"), context.Routed("name"));
        var readiness = Readiness.AppliesTo(name.Kind) ? Readiness.Of(name, cluster.View) : new(ReadyState.Ready, "has no pods");
        return readiness.ToJson();
    }

    async Task<ApiAnswer> ExplainAsync(HttpContext context)
    {
        var cluster = await node.LookAsync(context.RequestAborted);
        var name = context.Routed("name");
        if (cluster.View.PodIndex.Resolve(context.Routed("namespace"), name) is not { } pod)
            return Statuses.NotFound(PodKind.Instance, name);
        var runsAlone = pod is { Ready: true, Deleting: false, Others.IsEmpty: true };
        var mobility = runsAlone ? await node.AskAsync(new ExplainMove(pod.Run), context.RequestAborted) as MoveExplained : null;
        return new ApiAnswer(200, GossipDocuments.Explain(pod, cluster, mobility));
    }

    async Task<ApiAnswer> PlanAsync(HttpRequest request, CancellationToken gone)
    {
        var (body, refused) = await Body.ReadAsync(request);
        if (refused is not null) return refused;
        var view = (await node.LookAsync(gone)).View;
        var @namespace = request.Query["namespace"].ToString() is { Length: > 0 } named ? named : ManifestValidator.DefaultNamespace;
        await planning.WaitAsync(gone);
        try
        {
            var set = ManifestReader.Read("request body", body.Span);
            return new ApiAnswer(200, PlanReport.Of(set, view, @namespace, request.Query["place"].ToString() == "true", gone));
        }
        finally
        {
            planning.Release();
        }
    }
}
