using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Kinds;

/// <summary>
/// Versions that Kubernetes has removed, and that manifests still name. Each is another way to the objects of its successor: what is sent
/// is converted, and a single object is answered in the version that was asked for. Lists and watches show the successor's.
/// </summary>
static class FormerVersions
{
    public static IReadOnlyList<FormerKind> All { get; } =
    [
        .. Of("apps/v1beta2", DeploymentKind.Instance, DaemonSetKind.Instance, ReplicaSetKind.Instance, StatefulSetKind.Instance),
        .. Of("apps/v1beta1", DeploymentKind.Instance, StatefulSetKind.Instance),
        .. Of("autoscaling/v2beta2", HorizontalPodAutoscalerKind.Instance),
        .. Of("batch/v1beta1", CronJobKind.Instance),
        .. Of("networking.k8s.io/v1beta1", IngressKind.Instance, IngressClassKind.Instance),
        .. Of("policy/v1beta1", PodDisruptionBudgetKind.Instance),
        .. Of("rbac.authorization.k8s.io/v1beta1",
            RoleKind.Instance, RoleBindingKind.Instance, ClusterRoleKind.Instance, ClusterRoleBindingKind.Instance),
        .. Of("scheduling.k8s.io/v1beta1", PriorityClassKind.Instance),
        .. Of("storage.k8s.io/v1beta1", StorageClassKind.Instance),
        .. Of("extensions/v1beta1",
            DeploymentKind.Instance, DaemonSetKind.Instance, ReplicaSetKind.Instance, IngressKind.Instance, NetworkPolicyKind.Instance),
    ];

    /// <summary>Makes a document of a former version one of its successor; leaves any other as it is.</summary>
    public static void Upgrade(JsonObject root)
    {
        var (version, kind) = (root["apiVersion"].AsText(), root["kind"].AsText());
        if (All.FirstOrDefault(former => former.Kind == kind && former.ApiVersion == version) is not { Successor: var successor }) return;
        root["apiVersion"] = successor.ApiVersion;
        successor.FromFormer(root);
    }

    static IEnumerable<FormerKind> Of(string apiVersion, params ServedKind[] successors) => successors.Select(kind => new FormerKind(kind)
    {
        Kind = kind.Kind, Plural = kind.Plural, Singular = kind.Singular, Namespaced = kind.Namespaced, Model = kind.Model,
        Group = apiVersion.Split('/')[0], Version = apiVersion.Split('/')[1],
    });
}

/// <summary>A kind under a former group and version, as discovery tells of it.</summary>
sealed class FormerKind(ServedKind successor) : ServedKind
{
    public ServedKind Successor => successor;
    public override IReadOnlyList<Column> Columns => successor.Columns;

    /// <summary>Without lists: a tool that lists every resource shall find each object once.</summary>
    public override IReadOnlyList<string> Verbs { get; } = ["create", "delete", "get", "patch", "update"];

    /// <summary>An object of the successor in this version.</summary>
    public JsonObject Show(JsonObject root)
    {
        var former = (JsonObject)root.DeepClone();
        former["apiVersion"] = ApiVersion;
        successor.ToFormer(former);
        return former;
    }

    public ApiAnswer Show(ApiAnswer answer)
    {
        var body = answer.Raw is { } raw ? (JsonObject)JsonNode.Parse(raw.Span)! : answer.Body;
        if (body["kind"].AsText() != Kind) return answer;
        var warning = $"{ApiVersion} {Kind} is served as {successor.ApiVersion}, with the defaults of that version";
        return answer with { Body = Show(body), Raw = null, Warnings = [.. answer.Warnings, warning] };
    }
}
