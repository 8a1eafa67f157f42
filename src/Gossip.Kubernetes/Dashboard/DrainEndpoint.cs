using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Draining;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Security.Access;
using Gossip.Node.Draining;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Dashboard;

/// <summary>One request below <c>nodes/NAME/drain</c>, from the page or the CLI. Each gets a <see cref="DrainResponse"/>.</summary>
sealed class DrainEndpoint(HttpContext context, ClusterAccess cluster, NodeDrains drains, Visitor visitor, DashboardRoute route)
{
    public const string Show = "", Start = "start", Stop = "stop";

    /// <summary>Every response names the node's pods.</summary>
    public static readonly Permission ToFollow = Visitor.On("list", PodKind.Instance);

    /// <summary>Several rounds of gossip.</summary>
    static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(3);

    static readonly string[] HostResources = ["singletons", "shards", "queues"];

    readonly string node = route.Subject.Name;

    CancellationToken Cancel => context.RequestAborted;

    /// <summary>How many lines of the log the client has. Null if it wants only the warnings.</summary>
    int? LogOffset => int.TryParse(context.Request.Query["log"], out var count) ? count : null;

    public async Task<ApiAnswer> RespondAsync()
    {
        if (!visitor.May(ToFollow)) return AccessAnswers.Forbidden(visitor.Caller, AccessRequest.Of(ToFollow));
        if (route.Choice != Show) ActionBody.RejectIfReadOnly(visitor);
        var body = route.Choice == Show ? [] : await ActionBody.ReadAsync(context.Request);
        var options = ReadOptions(body);
        var runsHere = drains.Find(node) is { Drain: var own } && (own.IsRunning || own.Id == context.Request.Query["id"]);
        var relayed = runsHere ? null : await DrainRelay.TryAsync(context, body.ToJsonString(), node, cluster);
        if (relayed?.Drain is { State: DrainState.Drained } done && LogOffset is not null) await CatchUpAsync(done);
        var response = relayed is { Drain: not null } ? relayed : await ServeAsync(options);
        return new ApiAnswer(200, JsonSerializer.SerializeToNode(response, DrainJson.Default.DrainResponse)!.AsObject());
    }

    static DrainOptions ReadOptions(JsonObject body)
    {
        try
        {
            var options = body.Deserialize(DrainJson.Default.DrainOptions)!;
            var isValid = Enum.IsDefined(options.Part)
                && options.TimeoutSeconds >= 0 && options.TimeoutSeconds <= DrainOptions.MaxTimeout.TotalSeconds;
            return isValid ? options : throw ActionBody.Bad("the drain's part or timeoutSeconds is out of range");
        }
        catch (JsonException malformed)
        {
            throw ActionBody.Bad($"the drain's options are not valid at {malformed.Path}");
        }
    }

    async Task<DrainResponse> ServeAsync(DrainOptions options)
    {
        var now = await cluster.LookAsync(Cancel);
        if (route.Choice == Start && now.Node(NodeId.Of(node)) is null)
            throw ActionBody.Bad($"nodes \"{node}\" not found: see 'gossip members'");
        if (route.Choice == Start) await drains.StartAsync(node, options, visitor.Caller, Cancel);
        if (drains.Find(node) is not { } entry) return new DrainResponse(null);
        if (route.Choice == Stop) entry.Drain.Stop($"{visitor.Caller.Name} has stopped the drain of {node}, which stays cordoned");
        var status = entry.Drain.Status;
        if (entry.User.Name != visitor.Caller.Name && !MaySeeAll()) status = OnlyPods(status);
        var lines = LogOffset is { } offset ? status.Log.Skip(offset) : status.Log.Where(line => line.Kind == DrainLineKind.Warning);
        return new DrainResponse(status with { Log = [.. lines] }, NodeDrains.IsOutdated(node, entry, now));
    }

    bool MaySeeAll() => visitor.MayList(PersistentVolumeClaimKind.Instance)
        && HostResources.All(resource => visitor.May(Visitor.OnHosts("list", resource)));

    static DrainStatus OnlyPods(DrainStatus status) => status with
    {
        Activity = "",
        Details = [],
        HostApps = [],
        Volumes = [],
        Replicas = [],
        Log = [.. status.Log.Where(line => line.Kind == DrainLineKind.Pod)],
    };

    /// <summary>A script's next command goes to this node, which must then show what the drained one has reported.</summary>
    async Task CatchUpAsync(DrainStatus done)
    {
        var staying = done.Pods.Count(pod => pod.State == "stays");
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < CatchUpTimeout; await Task.Delay(50, Cancel))
        {
            if (NodePods.Of((await cluster.LookAsync(Cancel)).View, node) is not { } shown) return;
            if (shown.Unschedulable && shown.Pods.Count(pod => !pod.Stays) <= staying) return;
        }
    }
}
