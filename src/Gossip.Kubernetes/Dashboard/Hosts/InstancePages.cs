using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Gossip.Core.Instances;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Tables.Instances;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Dashboard.Rows;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Dashboard.Hosts;

/// <summary>Counts, lists and explains host apps' instances. Arguments are never shown.</summary>
static class InstancePages
{
    public const string Resource = "instances";

    const int PageSize = 50;

    public static async Task<IEnumerable<JsonObject>> ListAsync(ClusterAccess node, CancellationToken cancel) =>
        (await AskAsync<InstanceCounts>(node, new CountInstances(), cancel)).Sets.Select(RowOf);

    /// <summary>A page of the instances whose name, key or pod has each word of <c>search</c>.</summary>
    /// <param name="query">It may have one <c>name</c> to list, and the <c>cursor</c> of the previous page.</param>
    public static async Task<ApiAnswer> SearchAsync(ClusterAccess node, IQueryCollection query, CancellationToken cancel)
    {
        var words = query["search"].ToString().Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var names = (await AskAsync<InstanceCounts>(node, new CountInstances(), cancel)).Sets.Select(set => set.Name);
        if (query["name"].ToString() is { Length: > 0 } chosen)
        {
            if (!names.Contains(chosen)) return Statuses.Missing($"{Resource} \"{chosen}\" not found.");
            names = [chosen];
        }
        var after = query["cursor"].ToString().Split('/') is [var set, var hash] ? new InstanceId(set, hash) : new InstanceId("", "");
        var found = await ReadAsync(node, names, after, cancel).Where(Matches).Take(PageSize + 1).ToListAsync(cancel);
        var next = found.Count > PageSize && found[PageSize - 1].Instance.Id is var last ? $"{last.Set}/{last.Hash}" : null;
        return new ApiAnswer(200, new JsonObject { ["items"] = Json.Array(found.Take(PageSize).Select(RowOf)) }.With("next", next));

        bool Matches(InstanceStatus status)
        {
            var text = $"{status.Instance.Id.Set} {status.Instance.Key} {status.Instance.PodName}";
            return words.All(word => text.Contains(word, StringComparison.OrdinalIgnoreCase));
        }
    }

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

    static async IAsyncEnumerable<InstanceStatus> ReadAsync(
        ClusterAccess node, IEnumerable<string> names, InstanceId after, [EnumeratorCancellation] CancellationToken cancel)
    {
        foreach (var name in names.Where(name => string.CompareOrdinal(name, after.Set) >= 0))
        {
            var request = new ListInstances(name, name == after.Set ? after.Hash : "");
            while ((await AskAsync<InstancePage>(node, request, cancel)).Items is [.., var last] page)
            {
                foreach (var status in page) yield return status;
                request = request with { After = last.Instance.Id.Hash };
            }
        }
    }

    static JsonObject RowOf(InstanceStatus status) => new()
    {
        ["name"] = status.Instance.Id.Set,
        ["key"] = status.Instance.Key,
        ["state"] = status.Phase.ToString().ToLowerInvariant(),
        ["host"] = status.Host?.Name,
        ["reason"] = status.Reason,
        ["slot"] = $"{InstanceSetKind.Namespace}/{status.Instance.PodName}",
    };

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
