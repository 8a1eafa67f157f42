using System.Text.Json.Nodes;
using k8s.Models;

namespace Gossip.Kubernetes.Tests.Manifests;

/// <summary>
/// A value for each field that Kubernetes would accept, so that an error about the field means that Gossip rejects the field and not just
/// the value. If docs/reference/fields.md shows a supported field as rejected, give it a value here.
/// </summary>
static class FieldSamples
{
    const string Action = """{"exec":{"command":["x"]}}""";
    const string Selector = """{"matchLabels":{"a":"b"}}""";
    const string FieldRef = """{"fieldPath":"metadata.name"}""";
    const string Indexed = """ "completionMode":"Indexed","completions":2 """;

    /// <summary>By <c>Model.field</c>, or by the field's name in any model. Text that is not JSON is a string.</summary>
    static readonly Dictionary<string, string> Values = new(StringComparer.Ordinal)
    {
        ["add"] = """["ALL"]""",
        ["drop"] = """["ALL"]""",
        ["binaryData"] = """{"x":"eA=="}""",
        ["Secret.data"] = """{"x":"eA=="}""",
        ["envFrom"] = """[{"configMapRef":{"name":"x"}}]""",
        ["valueFrom"] = $$"""{"fieldRef":{{FieldRef}}}""",
        ["fieldRef"] = FieldRef,
        ["fieldPath"] = "metadata.name",
        ["ResourceFieldSelector.resource"] = "limits.cpu",
        ["DownwardAPIProjection.items"] = $$"""[{"path":"x","fieldRef":{{FieldRef}}}]""",
        ["DownwardAPIVolumeSource.items"] = $$"""[{"path":"x","fieldRef":{{FieldRef}}}]""",
        ["imagePullPolicy"] = "Always",
        ["restartPolicy"] = "Always",
        ["livenessProbe"] = Action,
        ["readinessProbe"] = Action,
        ["startupProbe"] = Action,
        ["postStart"] = Action,
        ["preStop"] = Action,
        ["scheme"] = "HTTP",
        ["stopSignal"] = "SIGINT",
        ["terminationMessagePath"] = "/x",
        ["terminationMessagePolicy"] = "File",
        ["ContainerPort.name"] = "http",
        ["protocol"] = "TCP",
        ["port"] = "80",
        ["HTTPIngressPath.path"] = "/a",
        ["pathType"] = "Prefix",
        ["IngressServiceBackend.port"] = """{"number":80}""",
        ["targetPort"] = "80",
        ["ContainerRestartRule.action"] = "Restart",
        ["operator"] = "In",
        ["Toleration.operator"] = "Exists",
        ["effect"] = "NoSchedule",
        ["concurrencyPolicy"] = "Forbid",
        ["completionMode"] = "Indexed",
        ["HPAScalingPolicy.type"] = "Pods",
        ["selectPolicy"] = "Min",
        ["JobSpec.selector"] = Selector,
        ["LimitRangeSpec.limits"] = """[{"type":"Container"}]""",
        ["LimitRangeItem.type"] = "Container",
        ["scopes"] = """["BestEffort"]""",
        ["ScopeSelector.matchExpressions"] = """[{"scopeName":"PriorityClass","operator":"In","values":["x"]}]""",
        ["scopeName"] = "PriorityClass",
        ["CustomResourceConversion.strategy"] = "None",
        ["CustomResourceDefinitionSpec.group"] = "example.com",
        ["CustomResourceDefinitionSpec.scope"] = "Cluster",
        ["DaemonSetSpec.selector"] = Selector,
        ["DeploymentSpec.selector"] = Selector,
        ["ReplicaSetSpec.selector"] = Selector,
        ["StatefulSetSpec.selector"] = Selector,
        ["ReplicationControllerSpec.selector"] = """{"a":"b"}""",
        ["labelSelector"] = Selector,
        ["matchLabels"] = """{"a":"b"}""",
        ["failurePolicy"] = "Fail",
        ["matchPolicy"] = "Exact",
        ["reinvocationPolicy"] = "Never",
        ["sideEffects"] = "None",
        ["operations"] = """["*"]""",
        ["RuleWithOperations.scope"] = "*",
        ["caBundle"] = "eA==",
        ["url"] = "https://a.example",
        ["Admissionregistrationv1ServiceReference.path"] = "/x",
        ["Apiextensionsv1ServiceReference.path"] = "/x",
        ["MutatingWebhook.name"] = "a.b.example",
        ["ValidatingWebhook.name"] = "a.b.example",
        ["medium"] = "Memory",
        ["Endpoint.addresses"] = """["192.0.2.1"]""",
        ["EndpointAddress.ip"] = "192.0.2.1",
        ["cidr"] = "192.0.2.0/24",
        ["except"] = """["192.0.2.0/25"]""",
        ["ipBlock"] = """{"cidr":"192.0.2.0/24"}""",
        ["HostPathVolumeSource.path"] = "/x",
        ["HostPathVolumeSource.type"] = "Directory",
        ["NFSVolumeSource.path"] = "/x",
        ["podReplacementPolicy"] = "Failed",
        ["PodFailurePolicy.rules"] = """[{"action":"Ignore","onExitCodes":{"operator":"In","values":[1]}}]""",
        ["PodFailurePolicyRule.action"] = "Ignore",
        ["PodFailurePolicyOnPodConditionsPattern.type"] = "DisruptionTarget",
        ["SuccessPolicy.rules"] = """[{"succeededCount":1}]""",
        ["to"] = """[{"podSelector":{}}]""",
        ["from"] = """[{"podSelector":{}}]""",
        ["policyTypes"] = """["Ingress"]""",
        ["persistentVolumeReclaimPolicy"] = "Retain",
        ["maxUnavailable"] = "1",
        ["minAvailable"] = "1",
        ["unhealthyPodEvictionPolicy"] = "AlwaysAllow",
        ["dnsPolicy"] = "Default",
        ["preemptionPolicy"] = "Never",
        ["runtimeClassName"] = "docker",
        ["Rbacv1Subject.kind"] = "User",
        ["RoleRef.kind"] = "ClusterRole",
        ["expirationSeconds"] = "600",
        ["ServiceSpec.type"] = "NodePort",
        ["externalTrafficPolicy"] = "Local",
        ["internalTrafficPolicy"] = "Local",
        ["ipFamilyPolicy"] = "SingleStack",
        ["loadBalancerSourceRanges"] = """["192.0.2.0/24"]""",
        ["ipFamilies"] = """["IPv4"]""",
        ["SeccompProfile.type"] = "RuntimeDefault",
        ["sessionAffinity"] = "ClientIP",
        ["trafficDistribution"] = "PreferClose",
        ["Sysctl.name"] = "net.ipv4.ip_local_port_range",
        ["nodeAffinityPolicy"] = "Honor",
        ["nodeTaintsPolicy"] = "Honor",
        ["whenUnsatisfiable"] = "DoNotSchedule",
        ["mountPath"] = "/x",
        ["mountPropagation"] = "None",
        ["VolumeMount.name"] = "v",
    };

    /// <summary>What a field needs next to it in order to be valid.</summary>
    static readonly Dictionary<string, string> Siblings = new(StringComparer.Ordinal)
    {
        ["backoffLimitPerIndex"] = $"{{{Indexed}}}",
        ["maxFailedIndexes"] = $$"""{{{Indexed}},"backoffLimitPerIndex":1}""",
        ["successPolicy"] = $"{{{Indexed}}}",
        ["endPort"] = """{"port":1}""",
        ["matchLabelKeys"] = $$"""{"labelSelector":{{Selector}}}""",
        ["mismatchLabelKeys"] = $$"""{"labelSelector":{{Selector}}}""",
        ["minDomains"] = """{"whenUnsatisfiable":"DoNotSchedule"}""",
    };

    public static JsonNode Value(string model, string field, Type type) =>
        (Values.GetValueOrDefault($"{model}.{field}") ?? Values.GetValueOrDefault(field)) switch
        {
            null => AnyOf(type),
            ['{' or '[', ..] and var json => JsonNode.Parse(json)!,
            var number when number.All(char.IsAsciiDigit) => JsonNode.Parse(number)!,
            var text => text,
        };

    public static JsonObject SiblingsOf(string field) => JsonNode.Parse(Siblings.GetValueOrDefault(field, "{}"))!.AsObject();

    public static bool IsList(Type type) =>
        type.IsGenericType && type.GetGenericArguments().Length == 1 && Nullable.GetUnderlyingType(type) is null;

    static JsonNode AnyOf(Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (type == typeof(string) || type == typeof(ResourceQuantity) || type == typeof(IntOrString)) return "1";
        if (type == typeof(bool)) return true;
        if (type == typeof(DateTime)) return "2026-01-01T00:00:00Z";
        if (type.IsPrimitive) return 1;
        if (!IsList(type)) return new JsonObject { ["x"] = "1" };
        var item = type.GetGenericArguments()[0];
        return new JsonArray(item == typeof(string) || item.IsValueType ? AnyOf(item) : new JsonObject());
    }
}
