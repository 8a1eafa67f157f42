using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Kubernetes.Manifests;
using Fields = Gossip.Core.Replication.Fields;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>
/// Shows the volume of <see cref="ApiAccess"/> in a pod's spec, where Kubernetes' admission puts it. It is not stored, because another
/// spec would make another pod.
/// </summary>
static class TokenVolume
{
    /// <summary>Tools recognise the prefix. Kubernetes' random suffixes have no zero, so no exported pod has this name.</summary>
    const string Name = "kube-api-access-00000";

    const string Automount = "automountServiceAccountToken";

    static readonly JsonElement Volume = JsonElement.Parse($$$"""
        {"name":"{{{Name}}}","projected":{"defaultMode":420,"sources":[
          {"serviceAccountToken":{"expirationSeconds":{{{(int)TokenSource.Usual.TotalSeconds}}},"path":"token"}},
          {"configMap":{"name":"{{{ApiAccess.AuthorityMap}}}","items":[{"key":"ca.crt","path":"ca.crt"}]}},
          {"downwardAPI":{"items":[{"path":"namespace","fieldRef":{"apiVersion":"v1","fieldPath":"metadata.namespace"}}]}}]}}
        """);

    static readonly JsonElement Mount =
        JsonElement.Parse($$"""{"name":"{{Name}}","readOnly":true,"mountPath":"{{ApiAccess.MountPath}}"}""");

    public static bool IsShownIn(PodView pod, ClusterIndex cluster)
    {
        var template = pod.Template;
        var optedOut = pod.Standing?.Status.AccountOptedOut ?? OptsOut(pod.Namespace, template.ServiceAccount, cluster);
        if (optedOut && !template.InsistsOnToken) return false;
        if (!template.LeavesTokenToNode) return ApiAccess.IsInTemplate(template);
        return cluster.Credentials is not null
            && ContainerAnnotations.HasClusterVariables(template.Annotations)
            && !ObjectOrigin.IsConverted(cluster.Object(pod.OwnerUid)?[Fields.Annotations] ?? default);
    }

    public static bool OptsOut(ObjectView? account) => account?[Automount] is { } value && value.Span.SequenceEqual("false"u8);

    public static void Show(JsonObject spec, PodTemplate pod) =>
        AddTo(spec, name => pod.Find(name) is { } container && ApiAccess.IsMountedIn(container, pod));

    /// <summary>Adds it by the rule of Kubernetes' admission, which knows nothing of the node that will run the pod.</summary>
    public static void Admit(JsonObject spec, string @namespace, ClusterIndex cluster)
    {
        var isWanted = spec[Automount] is { } said
            ? said.GetValueKind() == JsonValueKind.True
            : !OptsOut(@namespace, spec["serviceAccountName"].AsText(), cluster);
        if (!isWanted) return;
        var without = PodResources.ContainersOf(spec)
            .Where(container => !Cells.Texts(container["volumeMounts"], "mountPath").Contains(ApiAccess.MountPath))
            .Select(container => container["name"].AsText()).ToHashSet();
        AddTo(spec, without.Contains);
    }

    /// <summary>An update as it will be shown, so that checks and webhooks see no change where a manifest lacks the volume.</summary>
    public static JsonObject AsIn(JsonObject present, JsonObject wanted)
    {
        if (!IsIn(present)) return wanted;
        var mounting = PodResources.ContainersOf(present["spec"]).Where(container => Named(container["volumeMounts"]).Any())
            .Select(container => container["name"].AsText()).ToHashSet();
        var shown = Without((JsonObject)wanted.DeepClone());
        AddTo((JsonObject)shown["spec"]!, mounting.Contains);
        return shown;
    }

    /// <summary>A patch that replaces the list of volumes leaves the mounts behind, which would make the pod invalid.</summary>
    public static void RestoreForMounts(JsonObject spec)
    {
        if (spec["volumes"] is null or JsonArray && !Named(spec["volumes"]).Any() && MountsOf(spec).Any()) Append(spec, "volumes", Volume);
    }

    /// <summary>For an ephemeral container that copies the mounts of its target. False if it has none of this volume.</summary>
    public static bool Unmount(JsonNode container)
    {
        var mounts = Named(container["volumeMounts"]).ToArray();
        foreach (var mount in mounts) Remove(mount);
        return mounts.Length > 0;
    }

    /// <summary>Takes it out of a pod that is sent back or copied, unless the pod has no token without it.</summary>
    /// <param name="held">Null for a new pod.</param>
    public static bool TakeOut(JsonObject spec, string @namespace, ObjectView? held, ClusterIndex cluster)
    {
        if (!Named(spec["volumes"]).Any()) return false;
        var account = spec["serviceAccountName"].AsText() is { Length: > 0 } named ? named : Core.Kinds.ServiceAccountKind.Default;
        var isDeclared = held is null
            ? spec[Automount]?.GetValueKind() == JsonValueKind.False || OptsOut(@namespace, account, cluster)
            : held["spec.volumes"] is { } stored && Named(JsonNode.Parse(stored.Span)).Any();
        return !isDeclared && TakeOut(spec);
    }

    /// <summary>For comparing a pod with its file, either of which may have the volume.</summary>
    public static JsonObject Without(JsonObject pod)
    {
        if (!IsIn(pod)) return pod;
        var copy = (JsonObject)pod.DeepClone();
        TakeOut((JsonObject)copy["spec"]!);
        return copy;
    }

    /// <summary>Whether the volume or a mount was edited, which makes it the pod's own.</summary>
    public static bool IsEdited(JsonObject spec) =>
        !Named(spec["volumes"]).All(volume => IsSame(volume, Volume)) || !MountsOf(spec).All(mount => IsSame(mount, Mount));

    static bool TakeOut(JsonObject spec)
    {
        if (Named(spec["volumes"]).ToArray() is not [var volume] || IsEdited(spec)) return false;
        foreach (var item in MountsOf(spec).Append(volume).ToArray()) Remove(item);
        return true;
    }

    static void AddTo(JsonObject spec, Func<string, bool> isMountedIn)
    {
        if (Named(spec["volumes"]).Any()) return;
        var containers = PodResources.ContainersOf(spec).Where(container => isMountedIn(container["name"].AsText())).ToArray();
        foreach (var container in containers) Append(container, "volumeMounts", Mount);
        if (containers.Length > 0) Append(spec, "volumes", Volume);
    }

    static void Remove(JsonObject item)
    {
        var list = (JsonArray)item.Parent!;
        list.Remove(item);
        if (list.Count == 0) list.Parent!.AsObject().Remove(list.GetPropertyName());
    }

    static bool IsIn(JsonObject document) => ServedKinds.Of(document) is PodKind && Named(document.Below("spec", "volumes")).Any();

    static IEnumerable<JsonObject> MountsOf(JsonObject spec) =>
        PodResources.ContainersOf(spec).SelectMany(container => Named(container["volumeMounts"]));

    static bool OptsOut(string @namespace, string account, ClusterIndex cluster) =>
        OptsOut(cluster.Find(ServiceAccountKind.Instance.Name(@namespace, account)));

    static IEnumerable<JsonObject> Named(JsonNode? list) =>
        (list as JsonArray ?? []).OfType<JsonObject>().Where(item => item["name"].AsText() == Name);

    static bool IsSame(JsonObject item, JsonElement shown) => JsonNode.DeepEquals(item, JsonObject.Create(shown));

    static void Append(JsonObject parent, string field, JsonElement item)
    {
        if (parent[field] is not JsonArray list) parent[field] = list = [];
        list.Add((JsonNode?)JsonObject.Create(item));
    }
}
