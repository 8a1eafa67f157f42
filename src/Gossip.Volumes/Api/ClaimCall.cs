using System.Text.Json.Nodes;
using Gossip.Core.Tables.Claims;
using Gossip.Core.View;
using Gossip.Kubernetes.Api.Http;
using Gossip.Volumes.Files;
using Gossip.Volumes.Moving;
using Gossip.Volumes.Peers;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Gossip.Volumes.Api;

/// <summary>One request about a claim, passed on to the node that has its volume.</summary>
sealed class ClaimCall(HttpContext http, VolumeContext context, ObjectView claim, ClusterView view)
{
    const int MaxPath = 4096;

    string owner = "";

    CancellationToken Cancel => http.RequestAborted;

    LocalVolume Volume => claim.LocalVolume ?? throw Bad(claim.Volume.Length > 0
        ? $"claim {claim.Name.Name} has PersistentVolume {claim.Volume}, whose files Gossip does not manage: use a pod that mounts it"
        : $"claim {claim.Name.Name} has no volume yet: it gets one when a pod uses it, or when files are copied in");

    public string Explain(IOException error) => error is VolumeException
        ? error.Message
        : $"lost the connection to node {owner} ({error.Message}): see 'gossip volume list', and try again";

    /// <summary>The body is a tar archive in the frames of a <see cref="VolumeChannel"/>, so an error can follow a part of it.</summary>
    public async Task ReadFilesAsync()
    {
        await using var channel = await OpenAsync(Volume.Node, FilesFeature.Read, new JsonObject { ["path"] = PathInVolume() });
        await channel.ReadAsync(Cancel);
        var bytes = await channel.ReadBytesAsync(Cancel);
        http.Response.ContentType = "application/vnd.gossip.frames";
        var response = new VolumeChannel(Stream.Null, http.Response.Body);
        try
        {
            for (; !bytes.IsEmpty; bytes = await channel.ReadBytesAsync(Cancel)) await response.WriteBytesAsync(bytes, Cancel);
            await response.WriteBytesAsync(default, Cancel);
        }
        catch (IOException error)
        {
            await response.FailAsync(Explain(error), Cancel);
        }
    }

    /// <summary>The request's body is a tar archive.</summary>
    public async Task WriteFilesAsync()
    {
        var (top, binds) = (Query("top") is { Length: > 0 } given ? given : ".", claim is { LocalVolume: null, Volume: "" });
        if (top == ".." || top.AsSpan().ContainsAny('/', '\0')) throw Bad("top must be a file's name");
        if (!binds && Query("node") is { Length: > 0 } named && named != Volume.Node)
            throw Bad($"the volume of {claim.Name.Name} is already on node {Volume.Node}: leave out --node, or move it first");
        var request = new JsonObject { ["path"] = PathInVolume(), ["top"] = top, ["bind"] = binds };
        if (http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { } limit) limit.MaxRequestBodySize = null;
        if (http.Features.Get<IHttpMinRequestBodyDataRateFeature>() is { } rate) rate.MinDataRate = null;
        JsonObject result;
        await using (var channel = await OpenAsync(binds ? FirstNode() : Volume.Node, FilesFeature.Write, request))
        {
            await channel.ReadAsync(Cancel);
            try
            {
                result = await ChannelStream.CallAsync(channel, stop => ChannelStream.SendAsync(channel, CopyBodyAsync, stop), Cancel);
            }
            catch (VolumeException)
            {
                await CopyBodyAsync(Stream.Null); // a client reads the error only after it has sent everything
                throw;
            }
        }
        result["node"] = owner;
        await AnswerWriter.WriteAsync(http, new ApiAnswer(StatusCodes.Status200OK, result));
    }

    public async Task RemoveFileAsync()
    {
        await using var channel = await OpenAsync(Volume.Node, RemovalFeature.Remove, new JsonObject { ["path"] = PathInVolume() });
        await AnswerWriter.WriteAsync(http, new ApiAnswer(StatusCodes.Status200OK, await channel.ReadAsync(Cancel)));
    }

    /// <summary>The body has one JSON object a line: progress, a result for each node that had a part of the group, and the end.</summary>
    public async Task MoveAsync()
    {
        var (target, volume) = (Query("node"), Volume);
        var group = ClaimGroup.Of(claim.Name, view);
        var warning = Query("onlyReplicated") == "true" ? null : CheckNodePaths(group, target);
        // After an interrupted move, the rest of its group may be on other nodes.
        LocalVolume[] parts = target.Length == 0
            ? [volume]
            : [.. group.Volumes.Where(one => one.Node != target).DistinctBy(one => one.Node)];
        http.Response.ContentType = "application/x-ndjson";
        try
        {
            foreach (var part in parts)
            {
                await using var channel = await OpenAsync(part.Node, MoveFeature.Start, new JsonObject
                {
                    ["claim"] = part.Uid.ToString(),
                    ["node"] = target,
                    ["budgets"] = Query("budgets") == "true",
                    ["onlyReplicated"] = Query("onlyReplicated") == "true",
                });
                for (JsonObject? frame = null; frame?["done"] is null;)
                {
                    frame = await channel.ReadAsync(Cancel);
                    if (warning is not null && frame["warnings"] is JsonArray warnings) warnings.Add((JsonNode)warning);
                    await WriteLineAsync(frame);
                }
            }
            await WriteLineAsync(new JsonObject { ["end"] = true });
        }
        catch (IOException error) when (http.Response.HasStarted)
        {
            await WriteLineAsync(new JsonObject { ["error"] = Explain(error) });
        }
    }

    /// <summary>No move copies a path of a node. So its claim moves only if the user names it and a target, as no drain does.</summary>
    /// <returns>A warning if such a claim moves.</returns>
    string? CheckNodePaths(ClaimGroup group, string target)
    {
        var claims = group.NodePathClaims.Where(one => ClaimGroup.NodeOf(one) is { } node && node != target).ToList();
        if (claims is not [var first, ..]) return null;
        var problem = $"claim {first.Name.Name} stands for a path of node {ClaimGroup.NodeOf(first)}, whose files Gossip does not copy";
        var isChosen = target.Length > 0 && claims.Exists(one => one.Uid == claim.Uid);
        var command = $"'gossip volume move {first.Name.Namespace}/{first.Name.Name} NODE'";
        return isChosen
            ? $"{problem}. Its pods now use that path on node {target}"
            : throw Bad($"{problem}. Copy them to another node, then run {command}");
    }

    public async Task PromoteAsync()
    {
        if (!Volume.IsReplicated) throw Bad($"the volume of {claim.Name.Name} is not replicated, so it has no other copy");
        await using var channel = await OpenAsync(Query("node"), Replication.ReplicationFeature.Promote, []);
        await AnswerWriter.WriteAsync(http, new ApiAnswer(StatusCodes.Status200OK, await channel.ReadAsync(Cancel)));
    }

    /// <summary>For a claim without a volume: its group's node, or else one that could run its pods, this one first.</summary>
    string FirstNode()
    {
        var group = ClaimGroup.Of(claim.Name, view);
        var rules = new MoveRules(group, view);
        var home = group.Claims.Select(ClaimGroup.NodeOf).FirstOrDefault(node => node is not null);
        if (Query("node") is { Length: > 0 } named)
            return home is not null && home != named ? throw Bad($"claims that are used with it are on node {home}: leave out --node")
                : rules.WhyNot(named) is { } why ? throw Bad(why)
                : named;
        return home ?? rules.Targets(null).OrderByDescending(node => node == context.Cluster.Node)
            .FirstOrDefault(node => rules.WhyNot(node) is null)
            ?? throw new VolumeException($"no node can take the claim: {rules.WhyNot(context.Cluster.Node)}");
    }

    Task<VolumeChannel> OpenAsync(string node, string operation, JsonObject request)
    {
        request["claim"] ??= claim.Uid.ToString();
        return context.Peers.OpenAsync(owner = node, operation, request, Cancel);
    }

    Task CopyBodyAsync(Stream to) => http.Request.Body.CopyToAsync(to, Cancel);

    Task WriteLineAsync(JsonObject frame) => http.Response.WriteAsync(frame.ToJsonString() + "\n", Cancel);

    string PathInVolume() => Query("path") is var path && (path.Length > MaxPath || path.Contains('\0'))
        ? throw Bad($"the path must have at most {MaxPath} characters, and no NUL")
        : path.Split('/').Contains("..") ? throw Bad("a path in a volume must not contain '..'") : path;

    string Query(string name) => http.Request.Query[name].ToString();

    static RequestRejected Bad(string message) => new(Statuses.BadRequest(message));
}
