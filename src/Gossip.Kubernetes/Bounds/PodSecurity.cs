using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Formats;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Webhooks;

namespace Gossip.Kubernetes.Bounds;

/// <summary>
/// What a namespace's labels <c>pod-security.kubernetes.io/…</c> say to a document with pods: <c>enforce</c> refuses it, <c>warn</c> tells
/// who sent it, <c>audit</c> the log. Pods derive from their workload, so it is the workload that is refused. Who may not write
/// namespaces, as with the role <c>edit</c>, cannot change them.
/// </summary>
/// <param name="Refused">Null when the namespace takes the document.</param>
/// <param name="Warning">Empty when there is none.</param>
/// <param name="Note">For the audit log; empty when there is none.</param>
sealed record PodSecurity(ApiAnswer? Refused, string Warning, string Note)
{
    public const string Prefix = "pod-security.kubernetes.io/";

    static readonly PodSecurity Fine = new(null, "", "");

    /// <param name="present">The object before. Who changes nothing about its pods, and wants no more of them, is let through.</param>
    public static PodSecurity Judge(
        JsonObject root, JsonObject? present, ServedKind kind, ObjectName name, ClusterIndex cluster, SecurityLevel defaultLevel,
        Requester? requester = null)
    {
        if (kind.PodOf(root) is not { } pod) return Fine;
        if (present is not null && kind.PodOf(present) is { } before && JsonNode.DeepEquals(before.Spec, pod.Spec)
            && kind.PodsOf(root) <= kind.PodsOf(present)) return Fine;
        var labels = cluster.Find(NamespaceKind.Instance.Name("", name.Namespace)) is { } held
            ? ManifestMapper.ToJson(held).Below("metadata", "labels") : null;
        var refusal = Violations("enforce", defaultLevel);
        var warning = refusal.Length > 0 ? "" : Violations("warn", SecurityLevel.Privileged);
        var note = Violations("audit", SecurityLevel.Privileged);
        if (refusal.Length > 0 && RestoresUnderSameLabel())
            return new PodSecurity(null, $"{Requester.NotEnforced}{kind.Kind} {name.Name} violates {refusal}", refusal);
        return new PodSecurity(
            refusal.Length == 0 ? null : Statuses.Forbidden(kind, name.Name, $"violates {refusal}"),
            warning.Length == 0 ? "" : $"would violate {warning}", note);

        // The workload is then older than the label. Who may remove the label gains nothing by skipping it.
        bool RestoresUnderSameLabel() =>
            requester is { IsRestoring: true, SavedLevel: { Length: > 0 } saved } && saved == labels.Below(Prefix + "enforce").AsText()
            && requester.May("update", NamespaceKind.Instance, name.Namespace, cluster);

        string Violations(string mode, SecurityLevel otherwise)
        {
            // A level that nobody can read forbids as much as any.
            var level = labels.Below(Prefix + mode) is { } said
                ? SecurityStandards.Read(said.AsText()) ?? SecurityLevel.Restricted
                : otherwise;
            var found = string.Join(", ", SecurityStandards.Violations(pod.Spec, level));
            return found.Length == 0 ? "" : $"PodSecurity \"{level.ToString().ToLowerInvariant()}:latest\": {found}";
        }
    }
}
