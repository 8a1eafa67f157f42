using System.Text.Json.Nodes;
using Gossip.Core.Instances;
using Gossip.Core.Ports;
using Gossip.Core.Tables.Instances;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Dashboard.Rows;

namespace Gossip.Kubernetes.Dashboard.Hosts;

/// <summary>Shows host apps' instances by name, and explains one. Arguments are never shown.</summary>
static class InstancePages
{
    public const string Resource = "instances";

    public static async Task<IEnumerable<JsonObject>> ListAsync(ClusterAccess node, CancellationToken cancel) =>
        (await AskAsync<InstanceCounts>(node, new CountInstances(), cancel)).Sets.Select(RowOf);

    /// <param name="key">Empty for all instances of the name.</param>
    public static async Task<ApiAnswer> ExplainAsync(ClusterAccess node, string name, string key, CancellationToken cancel)
    {
        if (key.Length > 0)
        {
            var found = await AskAsync<InstanceFound>(node, new FindInstance(InstanceId.Of(name, key)), cancel);
            return found.Status is not { } status ? Statuses.Missing($"{Resource} \"{name}\" has no key \"{key}\".")
                : Explained(new JsonObject { ["name"] = name, ["key"] = key }, Headline(status), Bids(status));
        }
        var sets = (await AskAsync<InstanceCounts>(node, new CountInstances(), cancel)).Sets;
        if (Array.Find(sets, one => one.Name == name) is not { } set) return Statuses.Missing($"{Resource} \"{name}\" not found.");
        return Explained(
            RowOf(set), $"{Resource}/{name}: {set.Running} running, {set.Waiting} waiting, {set.Asleep} asleep.",
            set.FirstWaiting is { } waiting ? [Headline(waiting), .. Bids(waiting)] : []);
    }

    static JsonObject RowOf(InstanceSetCount set) => new()
    {
        ["name"] = set.Name,
        ["running"] = set.Running,
        ["waiting"] = set.Waiting,
        ["asleep"] = set.Asleep,
        ["reason"] = set.FirstWaiting is { } first ? $"{first.Instance.Key}: {first.Reason}" : null,
    };

    /// <summary>In the form of <see cref="GroupExplanation"/>.</summary>
    static ApiAnswer Explained(JsonObject json, string headline, string[] remarks)
    {
        json["kind"] = Resource;
        json["headline"] = headline;
        json["hosts"] = new JsonArray();
        json["remarks"] = Json.Texts(remarks);
        return new ApiAnswer(200, json);
    }

    static string Headline(InstanceStatus status) => $"instance/{status.Instance.Id.Set}/{status.Instance.Key} " + status.Phase switch
    {
        InstancePhase.Running => $"runs on {status.Host!.Name}.",
        InstancePhase.Asleep => "is asleep. The next request for its key starts it.",
        _ => $"waits{(status.Host is { } host ? $" on {host.Name}" : "")}: {status.Reason}",
    };

    static string[] Bids(InstanceStatus status) =>
        status.Phase == InstancePhase.Asleep ? [] : [$"'gossip why {status.Instance.PodName}' shows each host's bid."];

    static async Task<TReply> AskAsync<TReply>(ClusterAccess node, Request request, CancellationToken cancel) where TReply : Reply
    {
        var reply = await node.AskAsync(request, cancel);
        return reply as TReply ?? throw new NodeAway(((Refused)reply).Message);
    }
}
