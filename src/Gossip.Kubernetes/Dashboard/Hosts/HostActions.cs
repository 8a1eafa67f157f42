using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Core.Schedules;
using Gossip.Core.Templates;
using Gossip.Core.Wire;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Dashboard.Rows;
using Gossip.Kubernetes.Manifests;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Dashboard.Hosts;

/// <summary>Lists and retries a queue's dead letters, and triggers a schedule, by the requests that a host app's own calls make.</summary>
static class HostActions
{
    const int MaxPayloadBytes = 4096;

    /// <summary>The library waits 30 s for a queue's owner to be replaced. A person would rather be told.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    public static async Task<ApiAnswer> ListFailedAsync(HttpContext context, ClusterAccess node, Visitor visitor, string queue)
    {
        QueueCursor? next = ReadCursor(context.Request.Query["after"].ToString());
        QueueItem[] items = [];
        while (items.Length == 0 && next is { } cursor)
        {
            var result = await CallAsync(node, queue, cursor.Call(QueueOperation.ListDead), context.RequestAborted);
            (items, next) = (result.Items, cursor.Next(result));
        }
        var seesPayloads = visitor.MayAct(Visitor.OnHosts("get", "queues", "payload", queue));
        var page = new JsonObject
        {
            ["items"] = Json.Array(items.Select(item => new JsonObject
            {
                ["id"] = item.Id,
                ["error"] = item.Error,
                ["failures"] = item.Failures,
                ["at"] = item.Since.UnixMilliseconds,
                ["payloadBytes"] = item.Body.Length,
            }.With("payload", seesPayloads ? Codec.Cut(Encoding.UTF8.GetString(item.Body.Span), MaxPayloadBytes) : null))),
        };
        if (next is var (remaining, current, after))
            page["next"] = $"{after.Writer.Value:x}-{after.Seq:x}-{remaining.Bits:x}-{current.Bits:x}";
        return new ApiAnswer(200, page);
    }

    public static async Task<ApiAnswer> RetryAsync(HttpContext context, ClusterAccess node, Visitor visitor, string queue)
    {
        ActionBody.RejectIfReadOnly(visitor);
        var id = (await ActionBody.ReadAsync(context.Request))["id"].AsText();
        if (Encoding.UTF8.GetByteCount(id) is 0 or > QueueLimits.IdBytes)
            throw ActionBody.Bad($"id: must be text of 1 to {QueueLimits.IdBytes} bytes");
        var result = await CallAsync(node, queue, QueueCall.Of(QueueOperation.RetryDead, id), context.RequestAborted);
        return result.Status == QueueStatus.Done
            ? new ApiAnswer(200, [])
            : Statuses.Missing($"queue {queue} has no failed item '{id}': it may have been retried or deleted");
    }

    public static async Task<ApiAnswer> RunAsync(HttpContext context, ClusterAccess node, Visitor visitor, string schedule)
    {
        ActionBody.RejectIfReadOnly(visitor);
        CheckName(schedule);
        await ActionBody.ReadAsync(context.Request);
        var cluster = await node.LookAsync(context.RequestAborted);
        if (cluster.View.Voters?.WhyNoMajority(voter => cluster.Node(voter) is { Member.IsLive: true }) is { } why)
            return Statuses.Unavailable(why);
        return await node.AskAsync(new TriggerSchedule(schedule), context.RequestAborted) switch
        {
            ScheduleTriggered triggered => new ApiAnswer(200, new JsonObject { ["at"] = triggered.Tick.At }),
            Refused { Because: RefusedBecause.NotFound } unknown => Statuses.Missing(unknown.Message),
            Refused { Because: RefusedBecause.TooLarge } full => Statuses.TooMany(full.Message),
            var other => Statuses.Unavailable(((Refused)other).Message),
        };
    }

    static void CheckName(string name)
    {
        if (!NameGrammar.IsDnsLabel(name)) throw ActionBody.Bad("the name must be a DNS label (a-z, 0-9 and '-', at most 63)");
    }

    static QueueCursor ReadCursor(string cursor) => cursor.Length == 0 ? QueueCursor.Start : Array.ConvertAll(cursor.Split('-'), Hex) switch
    {
        [{ } writer, { } number and < long.MaxValue] => QueueCursor.Start with { After = new Dot(new WriterId(writer), number) },
        [{ } writer, { } number and < long.MaxValue, { } remaining, { } current and > 0] =>
            new QueueCursor(new QueueSlots(remaining), new QueueSlots(current), new Dot(new WriterId(writer), number)),
        _ => throw ActionBody.Bad("after: must be the value of 'next' in the previous page"),
    };

    static ulong? Hex(string text) => ulong.TryParse(text, NumberStyles.AllowHexSpecifier, null, out var number) ? number : null;

    static async Task<QueueResult> CallAsync(ClusterAccess node, string queue, QueueCall call, CancellationToken cancel)
    {
        CheckName(queue);
        var request = new CallQueue(queue, call);
        var response = node.AskAsync(request, CancellationToken.None);
        try
        {
            var reply = await response.WaitAsync(Timeout, cancel);
            return (reply as QueueReply)?.Result ?? throw new NodeAway(((Refused)reply).Message);
        }
        catch (TimeoutException)
        {
            throw new NodeAway($"the hosts that store queue {queue} did not respond within {Timeout.TotalSeconds} s: try again");
        }
        finally
        {
            if (!response.IsCompleted) await node.AskAsync(new AbandonCall(request), CancellationToken.None);
        }
    }
}
