using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.State;
using Gossip.Core.Survey;
using Gossip.Core.Templates;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Api.Pods;
using Gossip.Kubernetes.Dashboard;
using Gossip.Kubernetes.Dashboard.Rows;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Security.Access;
using Gossip.Node.Backup;
using Gossip.Node.Draining;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Gossip.Kubernetes.Api;

/// <summary>Streams the queues, schedules and state of host apps to <c>gossip backup</c>, and from <c>gossip restore</c>.</summary>
sealed class BackupEndpoints(ClusterAccess node, Authorizer authorizer)
{
    /// <summary>
    /// Follows the backup's lines, which never contain it, and precedes the outcome. A failure can come long after the status code.
    /// </summary>
    public const byte Separator = 0;

    const string Root = "/gossip/v1/backup";

    static readonly Permission Everything = new("*", "*", "*");

    public void Map(Routes routes)
    {
        Map(Root, "GET", WriteAsync);
        Map(Root, "PUT", RestoreAsync);
        Map(Root + "/target", "GET", DescribeTargetAsync);

        void Map(string path, string method, Func<HttpContext, Task<ApiAnswer?>> respond) => routes.Map(path, async context =>
            new Visitor(context, await authorizer.LookAsync(context.RequestAborted)).MayAct(Everything)
                ? await respond(context)
                : Statuses.Forbidden("only a cluster administrator may back up or restore queues, schedules and state"), method);
    }

    async Task<ApiAnswer?> WriteAsync(HttpContext context)
    {
        var leftOut = new List<string>();
        await using var output = new ResponseStream(context.Response, "application/octet-stream", null);
        await output.BeginAsync();
        var hasState = false;
        JsonObject outcome;
        try
        {
            outcome = Counts(await new BackupWriter(new BackupNode(AskAsync, node.Clock)).WriteAsync(output, context.RequestAborted));
            outcome["leftOut"] = Json.Texts(leftOut);
        }
        catch (GossipRefusedException refused)
        {
            outcome = new JsonObject { ["error"] = refused.Message };
        }
        await output.WriteAsync((byte[])[Separator, .. JsonBytes.Of(outcome)], context.RequestAborted);
        return null;

        async Task<Reply> AskAsync(Request request, CancellationToken cancel)
        {
            var reply = await node.AskAsync(request, cancel);
            hasState |= reply is StateGroups groups && groups.Names.Any();
            return reply is HostsSurveyed found ? Readable(found, hasState, leftOut) : reply;
        }
    }

    /// <summary>A silent node in a cluster without host apps must not prevent a backup of the rest.</summary>
    static HostsSurveyed Readable(HostsSurveyed found, bool hasState, List<string> leftOut)
    {
        var hasHostApps = hasState || !found.Groups.IsEmpty || !found.Schedules.IsEmpty;
        if (found.Silent.IsEmpty || hasHostApps) return found;
        leftOut.Add($"any queues on {GroupTexts.Names(found.Silent)}, which did not respond");
        return found with { Silent = [] };
    }

    async Task<ApiAnswer?> RestoreAsync(HttpContext context)
    {
        var existing = context.Request.Query["state"].ToString();
        if (existing is not ("" or "keep" or "replace")) return Statuses.BadRequest("state: must be keep or replace");
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } size) size.MaxRequestBodySize = null;
        if (context.Features.Get<IHttpMinRequestBodyDataRateFeature>() is { } rate) rate.MinDataRate = null;
        ConcurrentBag<string> kept = [];
        var used = new UsedStates(node, context.RequestAborted);
        try
        {
            var restorer = new BackupRestorer(new BackupNode(AskAsync, node.Clock));
            var restored = await restorer.RestoreAsync(context.Request.Body, context.RequestAborted);
            var counts = Counts(restored with { States = restored.States - kept.Count }).With("keptStates", kept.Count);
            JsonArray names = [.. kept.Order(StringComparer.Ordinal).Select(name => (JsonNode)name)];
            return new ApiAnswer(200, counts.With("keptStateNames", names));
        }
        catch (Exception failed) when (failed is GossipRefusedException or InvalidDataException)
        {
            // A client reads the response only once it has sent everything.
            await context.Request.Body.CopyToAsync(Stream.Null, context.RequestAborted);
            return failed is InvalidDataException
                ? Statuses.BadRequest($"the body is not a valid backup: {failed.Message}")
                : Statuses.Unavailable(failed.Message);
        }

        async Task<Reply> AskAsync(Request request, CancellationToken cancel)
        {
            if (request is not ImportState import || existing == "replace") return await node.AskAsync(request, cancel);

            // The read spares the state's owner a restart, but the state may be written after it.
            var reply = await used.HasDataAsync(import.Group)
                ? new StateKept()
                : await node.AskAsync(import with { KeepsExisting = true }, cancel);
            if (reply is not StateKept) return reply;
            kept.Add(import.Group);
            return StateResult.Empty;
        }
    }

    /// <summary>What a restore must know before it changes anything.</summary>
    async Task<ApiAnswer?> DescribeTargetAsync(HttpContext context)
    {
        if (await RejectShardCountsAsync(context) is { } rejection) return rejection;
        var reply = await node.AskAsync(new ListStateGroups(), context.RequestAborted);
        if (reply is StateFailed migrating) return Statuses.Unavailable(migrating.Message);
        if (reply is not StateGroups groups) return Statuses.Unavailable(((Refused)reply).Message);
        ConcurrentBag<string> used = [], unread = [];
        var states = new UsedStates(node, context.RequestAborted);
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = 8, CancellationToken = context.RequestAborted };
        await Parallel.ForEachAsync(groups.Names, parallel, async (group, _) =>
        {
            var found = await states.ReadAsync(group);
            if (found is null && Partitions.IsPartition(group)) unread.Add(group);

            // A state that cannot be read at the moment may have data.
            foreach (var state in found ?? [group]) used.Add(state);
        });
        if (unread.TryPeek(out var partition))
            return Statuses.Unavailable($"the state of {Partitions.Describe(partition)} does not respond. Start its hosts, and try again");
        return new ApiAnswer(200, new JsonObject
        {
            ["states"] = Json.Texts(used.Order(StringComparer.Ordinal)),
            ["oldHosts"] = new JsonArray(), // The CLI of 0.6.0 requires the field.
        });
    }

    /// <summary>The query has the backup's count for each set of shards, as <c>shards=SET:COUNT</c>.</summary>
    async Task<ApiAnswer?> RejectShardCountsAsync(HttpContext context)
    {
        var target = new BackupNode((request, cancel) => node.AskAsync(request, cancel), node.Clock);
        try
        {
            foreach (var pair in context.Request.Query["shards"])
            {
                if (pair?.Split(':') is not [var set, var text] || !NameGrammar.IsDnsLabel(set) || !int.TryParse(text, out var count))
                    return Statuses.BadRequest("shards: must be SET:COUNT");
                await StateRestorer.CheckDeclaredCountAsync(target, set, count, context.RequestAborted);
            }
            return null;
        }
        catch (GossipRefusedException refused)
        {
            return Statuses.BadRequest($"{refused.Message}. Nothing was changed");
        }
    }

    static JsonObject Counts(BackupSummary summary) =>
        new JsonObject { ["items"] = summary.Items, ["schedules"] = summary.Schedules, ["states"] = summary.States }
            .With("instances", summary.Instances > 0 ? summary.Instances : null);
}
