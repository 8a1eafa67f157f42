using System.Text.Json.Nodes;
using k8s.Models;

namespace Gossip.Kubernetes.Manifests.Rules;

/// <summary>The limits of <see cref="KubernetesLimitsRule"/> that relate one field to another.</summary>
static class RelatedFields
{
    /// <param name="Breaks">Takes the object that has the field.</param>
    public sealed record Relation(Type Model, string Field, string Problem, Func<JsonObject, bool> Breaks);

    const string BothZero = "it cannot be 0 when maxSurge is 0", InNamespace = "its namespace must be the event's";

    public static readonly ILookup<Type, Relation> ByModel = new Relation[]
    {
        new(typeof(V1ObjectMeta), "finalizers", "a name needs a domain, as in example.com/name", one => Texts(one["finalizers"])
            .Any(name => !name.Contains('/') && name is not ("kubernetes" or "orphan" or "foregroundDeletion"))
            && one.Parent?["apiVersion"].AsText() == "v1"),
        new(typeof(V1PodSpec), "containers", "a sleep hook cannot be longer than the grace period", one => Items(one["containers"])
            .Any(container => container.Below("lifecycle", "preStop", "sleep", "seconds").AsInteger()
                > (one["terminationGracePeriodSeconds"].AsInteger() ?? 30))),
        new(typeof(V1DeploymentSpec), "progressDeadlineSeconds", "it must be greater than minReadySeconds", one =>
            (one["progressDeadlineSeconds"].AsInteger() ?? 600) <= one["minReadySeconds"].AsInteger()),
        new(typeof(V1RollingUpdateDeployment), "maxUnavailable", BothZero, one => IsZero(one["maxUnavailable"]) && IsZero(one["maxSurge"])),
        new(typeof(V1RollingUpdateDaemonSet), "maxUnavailable", BothZero, one =>
            IsZero(one["maxUnavailable"]) && IsZero(one["maxSurge"] ?? 0)),
        new(typeof(V1JobSpec), "completions", "an Indexed Job with parallelism needs it", one =>
            one["completionMode"].AsText() == "Indexed" && one["completions"] is null && one["parallelism"] is not null),
        new(typeof(V1JobSpec), "podFailurePolicy", "containerName must name a container of the template", one =>
            Items(one.Below("podFailurePolicy", "rules")).Select(rule => rule.Below("onExitCodes", "containerName")).OfType<JsonNode>()
                .Any(name => !ContainersOf(one.Below("template", "spec")).Contains(name.AsText()))),
        new(typeof(V1PodFailurePolicyOnExitCodesRequirement), "values", "the operator In cannot have 0", one =>
            one["operator"].AsText() == "In" && Items(one["values"]).Any(IsZero)),
        new(typeof(V2MetricSpec), "resource", "the type Resource needs it", one =>
            one["type"].AsText() == "Resource" && Lacks(one, "resource")),
        new(typeof(V2MetricTarget), "type", "the target needs a value", one => Lacks(one, "value", "averageValue", "averageUtilization")),
        new(typeof(V1ServiceSpec), "loadBalancerSourceRanges", "only a LoadBalancer can have them", one =>
            one["type"].AsText() != "LoadBalancer" && !Lacks(one, "loadBalancerSourceRanges")),
        new(typeof(V1EndpointSubset), "addresses", "it or notReadyAddresses is required", one =>
            Lacks(one, "addresses", "notReadyAddresses")),
        new(typeof(V1IngressSpec), "rules", "it or defaultBackend is required", one => Lacks(one, "rules", "defaultBackend")),
        new(typeof(V1HTTPIngressPath), "path", "the types Exact and Prefix need it", one =>
            one["pathType"].AsText() is "Exact" or "Prefix" && one["path"].AsText().Length == 0),
        new(typeof(V1PolicyRule), "resources", "a rule needs apiGroups and resources, or nonResourceURLs", one =>
            Lacks(one, "nonResourceURLs") && (Lacks(one, "apiGroups") || Lacks(one, "resources"))),
        new(typeof(Rbacv1Subject), "name", "it is not a valid name of a ServiceAccount", one =>
            one["kind"].AsText() == "ServiceAccount" && Names.Subdomain(one["name"].AsText()) is not null),
        new(typeof(Corev1Event), "involvedObject", InNamespace, one => Lacks(one, "eventTime")
            && NamespaceOf(one["involvedObject"]) != NamespaceOf(one["metadata"])),
        new(typeof(Eventsv1Event), "regarding", InNamespace, one =>
            one.Below("regarding", "namespace").AsText().Length == 0 && NamespaceOf(one["metadata"]) is not ("default" or "kube-system")),
    }.ToLookup(relation => relation.Model);

    static JsonArray Items(JsonNode? list) => list as JsonArray ?? [];

    static IEnumerable<string> Texts(JsonNode? list) => Items(list).Select(item => item.AsText());

    static IEnumerable<string> ContainersOf(JsonNode? pod) =>
        Items(pod.Below("containers")).Concat(Items(pod.Below("initContainers"))).Select(container => container.Below("name").AsText());

    static string NamespaceOf(JsonNode? reference) =>
        reference.Below("namespace").AsText() is { Length: > 0 } named ? named : ManifestValidator.DefaultNamespace;

    static bool IsZero(JsonNode? amount) => amount?.ToString() is "0" or "0%";

    static bool Lacks(JsonObject one, params string[] fields) => fields.All(field => one[field] is null or JsonArray { Count: 0 });
}
