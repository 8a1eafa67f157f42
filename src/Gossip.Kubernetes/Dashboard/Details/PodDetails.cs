using System.Text.Json.Nodes;
using Gossip.Core.Explain;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Kubernetes.Dashboard.Rows;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Security.Access;

namespace Gossip.Kubernetes.Dashboard.Details;

/// <summary>A pod's page. It has no commands and no environment, where users put credentials.</summary>
static class PodDetails
{
    public static JsonObject? Of(ObjectName name, ClusterIndex cluster, Visitor visitor)
    {
        if (PodInstances.Find(name, cluster) is not { } pod) return null;
        var (row, template) = (PodRow.Of(pod, cluster), pod.Template);
        var hasProcess = template.RuntimeClass != RuntimeNames.InProcess;
        var page = new JsonObject
        {
            ["key"] = PodRow.KeyOf(pod),
            ["slot"] = PodRow.SlotOf(pod),
            ["name"] = pod.Name,
            ["namespace"] = pod.Namespace,
            ["uid"] = pod.Uid,
            ["workload"] = pod.Owner.ToString(),
            ["state"] = row.StateName,
            ["reason"] = row.Reason,
            ["message"] = row.State == PodRowState.Pending ? cluster.WhyPending(pod) : row.Message,
            ["node"] = pod.NodeName,
            ["ip"] = pod.Ip,
            ["createdAt"] = pod.CreatedAt.UnixMilliseconds,
            ["restarts"] = PodRow.RestartsOf(pod),
            ["runtime"] = template.RuntimeClass,
            ["priority"] = pod.Priority,
            ["labels"] = Json.Of(pod.Labels),
            ["requests"] = new JsonObject { ["cpu"] = template.Requests.Cpu.Value, ["memory"] = template.Requests.Memory.Value },
            ["containers"] = Json.Array(template.AllContainers.Select(container => Container(container, pod, cluster))),
            ["why"] = Explain(pod, cluster),
            ["events"] = EventList.Of(name, cluster, visitor),
            ["can"] = new JsonObject
            {
                ["log"] = hasProcess && visitor.May(On("get", "log")),
                ["exec"] = hasProcess && pod is { Standing: not null, HasEnded: false } && visitor.MayAct(On("create", "exec")),
                ["evict"] = !pod.Deleting && visitor.MayAct(On("create", "eviction")),
            },
        }.With("startedAt", TimeOf(pod.Standing?.Status.StartedAt));
        if (PodRow.IdOf(pod, cluster, visitor) is var (kind, id)) page["ofKind"] = new JsonArray(kind, id);
        return page;

        Permission On(string verb, string below) => Visitor.On(verb, PodKind.Instance, name.Namespace, name.Name, below);
    }

    static long? TimeOf(WallTime? time) => time is { UnixMilliseconds: > 0 and var known } ? known : null;

    static JsonObject Container(ContainerSpec spec, PodView pod, ClusterIndex cluster)
    {
        var state = pod.Standing is { } placement ? PodStatus.StateOf(spec, placement.Status) : null;
        var stage = state?.Stage ?? ContainerStage.Waiting;
        var isKnown = !PodRow.IsOnLostNode(pod, cluster);
        return new JsonObject
        {
            ["name"] = spec.Name,
            ["role"] = spec.Role.ToString().ToLowerInvariant(),
            ["image"] = spec.Image,
            ["state"] = isKnown ? stage.ToString().ToLowerInvariant() : "unknown",
            ["ready"] = isKnown && state?.Ready == true,
            ["restarts"] = state?.Restarts ?? 0,
            ["reason"] = state?.Reason ?? "",
            ["message"] = state?.Message ?? "",
        }
            .With("startedAt", TimeOf(stage == ContainerStage.Running ? state?.Since : state?.StartedAt))
            .With("exitCode", stage == ContainerStage.Terminated ? state?.ExitCode : state?.Last?.ExitCode);
    }

    static JsonObject Explain(PodView pod, ClusterIndex cluster)
    {
        string NameOf(NodeId node) => cluster.Node(node)?.Member.Name ?? node.ToString();
        var report = Why.Explain(pod, cluster.View, cluster.FreshDiagnoses);
        var bids = (pod.Summary?.Answers ?? []).Where(answer => answer.IsBid).ToLookup(answer => NameOf(answer.Node));
        var why = new JsonObject
        {
            ["headline"] = report.Headline,
            ["bids"] = Json.Array(report.Answers.Where(answer => answer.Score >= 0)
                .Select(bid => Bid(bid, bids[bid.Node].FirstOrDefault()))),
            ["rejections"] = Json.Array(report.Answers.Where(answer => answer.Score < 0)
                .Select(rejection => new JsonObject { ["node"] = rejection.Node, ["reason"] = rejection.Why })),
            ["remarks"] = Json.Texts(report.Remarks),
        };
        if (Why.RoundOf(pod)?.Head is { } round)
            why["round"] = new JsonObject
            {
                ["auctioneer"] = NameOf(round.Auctioneer),
                ["asked"] = round.Asked,
                ["bids"] = round.Bids,
                ["at"] = round.At.UnixMilliseconds,
            };
        if (report.Diagnosis is { } diagnosis)
            why["diagnosis"] = new JsonObject
            {
                ["nodes"] = diagnosis.Nodes,
                ["fit"] = diagnosis.Fit,
                ["causes"] = Json.Array(diagnosis.Refusals
                    .Select(cause => new JsonObject { ["count"] = cause.Nodes, ["text"] = $"{cause}" })),
                ["hopeless"] = diagnosis.Hopeless,
            };
        return why;
    }

    /// <param name="sent">Has no parts if its node was deleted since.</param>
    static JsonObject Bid(WhyAnswer bid, RoundAnswer sent) => new()
    {
        ["node"] = bid.Node,
        ["score"] = bid.Score,
        ["won"] = bid.Won,
        ["parts"] = Json.Array(Enumerable.Range(0, sent.Parts.Count).Select(at => sent.Parts[at])
            .Select(part => new JsonObject { ["name"] = ScoreNames.Of(part.Number) ?? $"score-{part.Number}", ["value"] = part.Value })),
        ["note"] = NoteOf(bid, sent.Parts.Count == 0 ? bid.Why : (sent with { Parts = default }).Why),
    };

    static string NoteOf(WhyAnswer answer, string why) => answer.Bid is { } bid
        ? FormattableString.Invariant($"its rules bid {bid}{(why.Length == 0 ? "" : ", ")}{why}")
        : why;
}
