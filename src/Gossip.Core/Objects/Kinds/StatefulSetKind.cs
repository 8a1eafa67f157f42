using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Templates;

namespace Gossip.Core.Kinds;

/// <summary>Pods with names and volumes that stay theirs: <c>db-0</c>, <c>db-1</c> …</summary>
sealed class StatefulSetKind : ReplicatedKind
{
    public const string Kind = "StatefulSet";
    public const string OrdinalsField = "spec.ordinals";
    const string ClaimsField = "spec.volumeClaimTemplates";

    /// <summary>The highest ordinals go first, whatever state they are in.</summary>
    public override bool IsScaled => false;

    public override bool IsRolledOut => true;

    public override bool HasPlaces => true;

    public override bool OwnsClaims => true;

    public override string NameOf(ObjectName workload, PodId pod) =>
        string.Create(CultureInfo.InvariantCulture, $"{workload.Name}-{pod.Ordinal}");

    public override Labels SharedLabelsOf(ObjectName workload, string uid, PodId pod) =>
        Labels.Of(("controller-revision-hash", $"{workload.Name}-{RevisionOf(pod.Template)}"));

    public override Labels OwnLabelsOf(ObjectName workload, PodId pod, PodTemplate template) =>
        Labels.Of(("apps.kubernetes.io/pod-index", pod.Key.ToString()), ("statefulset.kubernetes.io/pod-name", NameOf(workload, pod)));

    public override bool StartsInOrder(Func<string, ReadOnlyMemory<byte>> json) =>
        !json("spec.podManagementPolicy").Span.SequenceEqual("\"Parallel\""u8);

    protected override List<SlotKey> KeysOf(Func<string, ReadOnlyMemory<byte>> json)
    {
        var keys = OrdinalRanges.None.Smallest(WorkloadSpec.ReadReplicas(json(Fields.Replicas)));
        return FirstOf(json) is > 0 and var first ? keys.ConvertAll(key => new SlotKey(key.Value + (ulong)first)) : keys;
    }

    protected override TemplateProblem? CountProblem(Func<string, ReadOnlyMemory<byte>> json) =>
        FirstOf(json) is < 0 or > WorkloadSpec.ReplicasMax
            ? new TemplateProblem(OrdinalsField, $"must start from 0 to {WorkloadSpec.ReplicasMax}")
            : base.CountProblem(json);

    /// <summary>The ordinal of its first pod.</summary>
    static int FirstOf(Func<string, ReadOnlyMemory<byte>> json) =>
        JsonTexts.TryParse(json(OrdinalsField)) is { } ordinals && JsonTexts.Member(ordinals, "start", JsonValueKind.Number) is { } start
            ? start.TryGetInt32(out var first) ? first : -1
            : 0;

    /// <summary>A claim that is made from a template is each pod's own.</summary>
    public override PodTemplate Complete(PodTemplate template, Func<string, ReadOnlyMemory<byte>> json)
    {
        var own = ClaimTemplates(json);
        if (template.Subdomain.Length == 0) template = template with { Subdomain = ServiceOf(json) };
        return own.Count == 0 ? template : template with
        {
            Volumes = [.. template.Volumes.Select(volume =>
                volume is ClaimVolume claim && own.ContainsKey(claim.Name) ? claim with { IsOfPod = true } : volume)],
        };
    }

    /// <summary>The service below which its pods have their names, <c>db-0.db</c>; empty for none.</summary>
    static string ServiceOf(Func<string, ReadOnlyMemory<byte>> json)
    {
        var name = Encoding.UTF8.GetString(json("spec.serviceName").Span).Trim('"');
        return NameGrammar.IsDnsLabel(name) ? name : "";
    }

    /// <summary>The fields that a claim is made with, by the name of its volume.</summary>
    public static SortedDictionary<string, ImmutableArray<ObjectField>> ClaimTemplates(Func<string, ReadOnlyMemory<byte>> json)
    {
        var templates = new SortedDictionary<string, ImmutableArray<ObjectField>>(StringComparer.Ordinal);
        if (json(ClaimsField) is not { IsEmpty: false } claims) return templates;
        try
        {
            using var document = JsonDocument.Parse(claims);
            foreach (var claim in document.RootElement.EnumerateArray())
                if (JsonTexts.Member(claim, "metadata", JsonValueKind.Object) is { } metadata
                    && JsonTexts.Text(metadata, "name") is { Length: > 0 } name
                    && JsonTexts.Member(claim, "spec", JsonValueKind.Object) is { } spec)
                    templates[name] = [.. MetadataOfClaim(metadata, json), .. spec.EnumerateObject().Select(field =>
                        new ObjectField($"spec.{field.Name}", Encoding.UTF8.GetBytes(field.Value.GetRawText())))];
        }
        catch (Exception broken) when (JsonTexts.IsBroken(broken))
        {
            // Then no claims are made, and pods that mount them wait and say so.
        }
        return templates;
    }

    /// <summary>As in Kubernetes, a claim has its template's metadata and the labels by which the set selects its pods.</summary>
    static IEnumerable<ObjectField> MetadataOfClaim(JsonElement metadata, Func<string, ReadOnlyMemory<byte>> json)
    {
        var labels = new JsonObject();
        var selector = JsonTexts.TryParse(json(Fields.Selector)) ?? default;
        foreach (var (key, value) in JsonTexts.Labels(metadata, "labels").With(JsonTexts.Labels(selector, "matchLabels")))
            labels[key] = value;
        if (labels.Count > 0) yield return new ObjectField(Fields.Labels, Encoding.UTF8.GetBytes(labels.ToJsonString()));
        if (JsonTexts.Member(metadata, "annotations", JsonValueKind.Object) is { } annotations)
            yield return new ObjectField(Fields.Annotations, Encoding.UTF8.GetBytes(annotations.GetRawText()));
        if (JsonTexts.Member(metadata, "finalizers", JsonValueKind.Array) is { } finalizers)
            yield return new ObjectField(Fields.Finalizers, Encoding.UTF8.GetBytes(finalizers.GetRawText()));
    }
}
