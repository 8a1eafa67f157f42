using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Queues;
using Gossip.Core.Schedules;
using Gossip.Core.Templates;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Manifests;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Dashboard.Hosts;

/// <summary>Changes jobs and declared schedules, by the requests that a host app's own calls make.</summary>
static class HostActions
{
    /// <summary>The library waits 30 s for a queue's owner to be replaced. A person would rather be told.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    public static async Task<ApiAnswer> ChangeJobAsync(
        HttpContext context, ClusterAccess node, Visitor visitor, string queue, string action)
    {
        ActionBody.RejectIfReadOnly(visitor);
        var id = (await ActionBody.ReadAsync(context.Request))["id"].AsText();
        if (Encoding.UTF8.GetByteCount(id) is 0 or > QueueLimits.IdBytes)
            throw ActionBody.Bad($"id: must be text of 1 to {QueueLimits.IdBytes} bytes");
        var (operation, state) = action switch
        {
            "run" => (QueueOperation.EndDelay, "delayed"),
            "cancel" => (QueueOperation.Cancel, "unfinished"),
            "delete" => (QueueOperation.DeleteDead, "failed"),
            _ => (QueueOperation.RetryDead, "failed"),
        };
        var result = await CallAsync(node, queue, QueueCall.Of(operation, id), context.RequestAborted);
        return result.Status == QueueStatus.Done
            ? new ApiAnswer(200, [])
            : Statuses.Missing($"queue {queue} has no {state} job '{id}': its state may have changed");
    }

    public static async Task<ApiAnswer> ChangeScheduleAsync(
        HttpContext context, ClusterAccess node, Visitor visitor, string schedule, string action)
    {
        ActionBody.RejectIfReadOnly(visitor);
        CheckName(schedule);
        await ActionBody.ReadAsync(context.Request);
        var cluster = await node.LookAsync(context.RequestAborted);
        if (cluster.View.Voters?.WhyNoMajority(voter => cluster.Node(voter) is { Member.IsLive: true }) is { } why)
            return Statuses.Unavailable(why);
        Request request = action == "run" ? new TriggerSchedule(schedule) : new SetSchedulePaused(schedule, action == "pause");
        return await node.AskAsync(request, context.RequestAborted) switch
        {
            ScheduleAccepted => new ApiAnswer(200, []),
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
