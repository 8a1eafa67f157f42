using System.Collections.Immutable;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using ObjectField = Gossip.Core.Kinds.ObjectField;

namespace Gossip.Kubernetes.Scaling;

/// <summary>
/// Scales workloads as HorizontalPodAutoscalers say. Each has one keeper among the nodes with an API; two that differ about who it is
/// measure the same pods, and so want the same number.
/// </summary>
sealed class Autoscaler(ClusterAccess node)
{
    const string Replicas = "spec.replicas";

    static readonly TimeSpan Period = TimeSpan.FromSeconds(15); // as Kubernetes' controller

    readonly Dictionary<Uid, ScalingHistory> histories = [];
    PodMeter meter = PodMeter.Empty;

    /// <summary>Until it is cancelled. What cannot be done now is tried again.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(Period, node.Clock);
        while (await timer.WaitForNextTickAsync(stop))
            try
            {
                await LookAsync(stop);
            }
            catch (Exception away) when (away is NodeAway or PodAccessException)
            {
                meter = PodMeter.Empty;
            }
    }

    internal async Task LookAsync(CancellationToken ct)
    {
        var cluster = await node.LookAsync(ct);
        var kept = cluster.ObjectsOf(HorizontalPodAutoscalerKind.Instance.Kind)
            .Where(held => !held.Deleting && KeeperOf(held.Uid, cluster.View) == cluster.View.Self)
            .Select(held => (Scaler: held, Target: TargetOf(held, cluster))).ToArray();
        foreach (var gone in histories.Keys.Except(kept.Select(one => one.Scaler.Uid)).ToArray()) histories.Remove(gone);
        if (kept.Length == 0) return;
        var pods = kept.SelectMany(one => one.Target is null ? [] : PodsOf(one.Target, cluster)).DistinctBy(pod => pod.Uid);
        meter = meter.Next(await node.Pods.UsageAsync(pods, ct), node.Clock.GetUtcNow());
        foreach (var (scaler, target) in kept) await ScaleAsync(scaler, target, cluster, ct);
    }

    async Task ScaleAsync(ObjectView scaler, ObjectView? target, ClusterIndex cluster, CancellationToken ct)
    {
        var shown = ManifestMapper.ToJson(scaler);
        var status = shown["status"]?.DeepClone() as JsonObject ?? [];
        var now = node.Clock.GetUtcNow();
        if (target is null)
        {
            ScalingStatus.Say(status, "AbleToScale", false, "FailedGetScale", "the target does not exist or cannot be scaled", now);
            await WriteAsync(scaler, status, ct);
            return;
        }
        var terms = ScalingTerms.Read(shown["spec"]);
        var present = (int)(target[Replicas] is { } json ? JsonNode.Parse(json.Span).AsInteger() ?? 1 : 1);
        var pods = PodsOf(target, cluster).ToArray();
        var measures = terms.Metrics.Select(metric => (metric, ScalingMeasure.Of(
            metric, [.. pods.Select(pod => meter.Of(pod, metric))], terms.Up.Tolerance, terms.Down.Tolerance))).ToArray();
        var next = present;
        if (present > 0 && measures.Any(one => one.Item2 is not null))
        {
            if (!histories.TryGetValue(scaler.Uid, out var history)) histories[scaler.Uid] = history = new ScalingHistory();
            // What cannot be measured might want more: nothing is taken away then.
            var least = measures.Any(one => one.Item2 is null) ? present : 0;
            next = history.Next(terms, present, Math.Max(least, measures.Max(one => one.Item2?.Wanted ?? 0)), now);
            if (next != present && await ReplicasAsync(target, next, ct))
            {
                history.Changed(next - present, now);
                status["lastScaleTime"] = ShownTime.Of(now.ToUnixTimeMilliseconds());
            }
        }
        ScalingStatus.Say(status, "AbleToScale", true, "SucceededGetScale", "the workload can be scaled", now);
        ScalingStatus.Measured(status, measures, present, now);
        (status["currentReplicas"], status["desiredReplicas"]) = (pods.Length, next);
        await WriteAsync(scaler, status, ct);
    }

    async Task<bool> ReplicasAsync(ObjectView target, int count, CancellationToken ct)
    {
        ImmutableArray<ObjectField> fields =
        [
            .. target.Fields.Where(field => field.Path != Replicas), new ObjectField(Replicas, Encoding.UTF8.GetBytes($"{count}")),
        ];
        return await node.AskAsync(new ReplaceObject(target.Name, target.Version, fields), ct) is ObjectStored;
    }

    /// <summary>Only what has changed: a write goes to every node.</summary>
    async Task WriteAsync(ObjectView scaler, JsonObject status, CancellationToken ct)
    {
        if (scaler[ManifestMapper.Status] is { } held && JsonNode.DeepEquals(JsonNode.Parse(held.Span), status)) return;
        var fields = scaler.Fields.Where(field => field.Path != ManifestMapper.Status)
            .Concat(ManifestMapper.StatusToFields(new JsonObject { [ManifestMapper.Status] = status }));
        await node.AskAsync(new ReplaceObject(scaler.Name, scaler.Version, [.. fields]), ct);
    }

    static IEnumerable<PodView> PodsOf(ObjectView target, ClusterIndex cluster) =>
        cluster.PodsOf(target.Uid).Where(pod => pod is { Deleting: false, HasEnded: false });

    static ObjectView? TargetOf(ObjectView scaler, ClusterIndex cluster)
    {
        var target = ManifestMapper.ToJson(scaler).Below("spec", "scaleTargetRef");
        return ServedKinds.Of(target.Below("kind").AsText()) is WorkloadKind kind
            && kind.Subresources.Contains(Scales.Subresource)
            ? cluster.Find(kind.Name(scaler.Name.Namespace, target.Below("name").AsText()))
            : null;
    }

    /// <summary>The one whose hash with the autoscaler's is least: as long as it lives, no other.</summary>
    static NodeId KeeperOf(Uid scaler, ClusterView view) => view.Nodes
        .Where(each => each.Member.IsLive && each.Member.Card.ApiUrl.Length > 0).Select(each => each.Member.Id)
        .MinBy(id => StableHash.Mix(id.Value, scaler.Birth.Writer.Value ^ scaler.Birth.Seq));
}
