using System.Text.Json.Nodes;
using Gossip.Core.Templates;
using Gossip.Kubernetes.Manifests.Rules;
using Gossip.Kubernetes.Models;
using k8s.Models;

namespace Gossip.Kubernetes.Manifests;

/// <summary>
/// What a field means when nobody wrote it. Clients rely on finding it: Helm reads a Deployment's strategy without a check. An object is
/// shown with its defaults and kept without them. So rows stay small, and a template that was read and is sent back has the same hash.
/// </summary>
static class Defaults
{
    const int FileMode = 420; // 0644
    const string Rbac = "rbac.authorization.k8s.io";

    /// <param name="Of">Its value, by the object that holds it; null where it has none.</param>
    readonly record struct Default(string Field, Func<JsonObject, JsonNode?> Of)
    {
        public Default(string field, JsonNode value) : this(field, _ => value.DeepClone()) { }
    }

    static readonly Default OneReplica = new("replicas", 1), History = new("revisionHistoryLimit", 10), Tcp = new("protocol", "TCP");
    static readonly Default[] Files = [new("defaultMode", FileMode)];

    static readonly Default[] Strategy =
    [
        new("type", "RollingUpdate"),
        new("rollingUpdate", strategy => strategy["type"].AsText() is "" or "RollingUpdate" ? new JsonObject() : null),
    ];

    static readonly Default Https = new("port", 443);

    static readonly Default[] Webhook =
    [
        new("failurePolicy", "Fail"), new("matchPolicy", "Equivalent"), new("timeoutSeconds", 10),
        Empty("namespaceSelector"), Empty("objectSelector"),
    ];

    static readonly Dictionary<Type, Default[]> ByModel = new()
    {
        [typeof(V1PodSpec)] =
        [
            new("restartPolicy", "Always"), new("dnsPolicy", "ClusterFirst"), new("terminationGracePeriodSeconds", 30),
            new("schedulerName", "default-scheduler"), Empty("securityContext"),
        ],
        [typeof(V1Container)] =
        [
            new("imagePullPolicy", one => ImageName.TryRead(one["image"].AsText(), out var image) ? image.DefaultPolicy.ToString() : null),
            new("terminationMessagePath", "/dev/termination-log"), new("terminationMessagePolicy", "File"), Empty("resources"),
        ],
        [typeof(V1ContainerPort)] = [Tcp],
        [typeof(V1Probe)] = [new("timeoutSeconds", 1), new("periodSeconds", 10), new("successThreshold", 1), new("failureThreshold", 3)],
        [typeof(V1HTTPGetAction)] = [new("path", "/"), new("scheme", "HTTP")],
        [typeof(V1ObjectFieldSelector)] = [new("apiVersion", "v1")],
        [typeof(V1ConfigMapVolumeSource)] = Files,
        [typeof(V1SecretVolumeSource)] = Files,
        [typeof(V1DownwardAPIVolumeSource)] = Files,
        [typeof(V1ProjectedVolumeSource)] = Files,
        [typeof(V1DeploymentSpec)] = [OneReplica, History, new("progressDeadlineSeconds", 600), Empty("strategy")],
        [typeof(V1DeploymentStrategy)] = Strategy,
        [typeof(V1RollingUpdateDeployment)] = [new("maxSurge", "25%"), new("maxUnavailable", "25%")],
        [typeof(V1ReplicaSetSpec)] = [OneReplica],
        [typeof(V1ReplicationControllerSpec)] =
            [OneReplica, new("selector", spec => spec.Below("template", "metadata", "labels")?.DeepClone())],
        [typeof(V1DaemonSetSpec)] = [History, Empty("updateStrategy")],
        [typeof(V1DaemonSetUpdateStrategy)] = Strategy,
        [typeof(V1RollingUpdateDaemonSet)] = [new("maxSurge", 0), new("maxUnavailable", 1)],
        [typeof(V1StatefulSetSpec)] =
        [
            OneReplica, History, new("podManagementPolicy", "OrderedReady"), Empty("updateStrategy"), new("serviceName", ""),
            Empty("persistentVolumeClaimRetentionPolicy"),
        ],
        [typeof(V1StatefulSetPersistentVolumeClaimRetentionPolicy)] = [new("whenDeleted", "Retain"), new("whenScaled", "Retain")],
        [typeof(V1StatefulSetUpdateStrategy)] = Strategy,
        [typeof(V1RollingUpdateStatefulSetStrategy)] = [new("partition", 0)],
        [typeof(V1JobSpec)] =
        [
            new("parallelism", 1), new("completionMode", "NonIndexed"), new("suspend", false),
            new("completions", job =>
                job["parallelism"].AsInteger() is null or 1 && job["completionMode"].AsText() != "Indexed" ? 1 : null),
            new("manualSelector", false),
            new("podReplacementPolicy", job => job["podFailurePolicy"] is null ? "TerminatingOrFailed" : "Failed"),
            new("backoffLimit", job => job["backoffLimitPerIndex"] is null ? 6 : int.MaxValue),
        ],
        [typeof(V1CronJobSpec)] =
        [
            new("concurrencyPolicy", "Allow"), new("suspend", false),
            new("successfulJobsHistoryLimit", 3), new("failedJobsHistoryLimit", 1),
        ],
        [typeof(V1ServiceSpec)] =
        [
            new("type", "ClusterIP"), new("sessionAffinity", "None"),
            new("internalTrafficPolicy", spec => spec["type"].AsText() == "ExternalName" ? null : "Cluster"),
            new("externalTrafficPolicy", spec =>
                spec["type"].AsText() is "NodePort" or "LoadBalancer" || spec["externalIPs"] is JsonArray { Count: > 0 }
                    ? "Cluster"
                    : null),
            new("clusterIPs", spec => spec["clusterIP"].AsText() is { Length: > 0 } address ? new JsonArray(address) : null),
            new("ipFamilyPolicy", spec =>
                spec["type"].AsText() == "ExternalName" ? null : IsOnlyAName(spec) ? "RequireDualStack" : "SingleStack"),
            new("ipFamilies", spec => spec["type"].AsText() == "ExternalName" ? null
                : IsOnlyAName(spec) && spec["ipFamilyPolicy"].AsText() != "SingleStack" ? new JsonArray("IPv4", "IPv6")
                : new JsonArray("IPv4")),
            new("allocateLoadBalancerNodePorts", spec => spec["type"].AsText() == "LoadBalancer" ? true : null),
            new("sessionAffinityConfig", spec => spec["sessionAffinity"].AsText() == "ClientIP" ? new JsonObject() : null),
        ],
        [typeof(V1SessionAffinityConfig)] = [Empty("clientIP")],
        [typeof(V1ClientIPConfig)] = [new("timeoutSeconds", 10_800)],
        [typeof(Corev1EndpointPort)] = [Tcp],
        [typeof(Discoveryv1EndpointPort)] = [new("name", ""), Tcp],
        [typeof(V1Endpoint)] = [Empty("conditions")],
        [typeof(V1ServicePort)] = [Tcp, new("targetPort", port => port["port"]?.DeepClone())],
        [typeof(V1NetworkPolicyPort)] = [Tcp],
        [typeof(V1Secret)] = [new("type", "Opaque")],
        [typeof(V1PersistentVolumeClaim)] =
        [
            OfClaimTemplate("apiVersion", "v1"), OfClaimTemplate("kind", "PersistentVolumeClaim"),
            OfClaimTemplate("status", new JsonObject { ["phase"] = "Pending" }),
        ],
        [typeof(V1PersistentVolumeClaimSpec)] = [new("volumeMode", "Filesystem")],
        [typeof(V1PersistentVolumeSpec)] = [new("volumeMode", "Filesystem"), new("persistentVolumeReclaimPolicy", "Retain")],
        [typeof(V1StorageClass)] = [new("reclaimPolicy", "Delete"), new("volumeBindingMode", "Immediate")],
        [typeof(V2HorizontalPodAutoscalerSpec)] =
        [
            new("minReplicas", 1),
            new("metrics", _ => JsonNode.Parse(
                """[{"type":"Resource","resource":{"name":"cpu","target":{"type":"Utilization","averageUtilization":80}}}]""")),
        ],
        [typeof(V2HorizontalPodAutoscalerBehavior)] = [Empty("scaleUp"), Empty("scaleDown")],
        [typeof(V2HPAScalingRules)] =
        [
            new("selectPolicy", "Max"), new("stabilizationWindowSeconds", rules => ScalesUp(rules) ? 0 : null),
            new("policies", rules => JsonNode.Parse(ScalesUp(rules)
                ? """[{"type":"Pods","value":4,"periodSeconds":15},{"type":"Percent","value":100,"periodSeconds":15}]"""
                : """[{"type":"Percent","value":100,"periodSeconds":15}]""")),
        ],
        [typeof(V1HorizontalPodAutoscalerSpec)] = [new("minReplicas", 1)],
        [typeof(V1ResourceFieldSelector)] = [new("divisor", "0")],
        [typeof(V1HostPathVolumeSource)] = [new("type", "")],
        [typeof(V1GRPCAction)] = [new("service", "")],
        [typeof(V1ServiceAccountTokenProjection)] = [new("expirationSeconds", 3600)],
        [typeof(V1PriorityClass)] = [new("preemptionPolicy", "PreemptLowerPriority")],
        [typeof(V1RoleRef)] = [new("apiGroup", Rbac)],
        [typeof(Rbacv1Subject)] = [new("apiGroup", subject => subject["kind"].AsText() is "User" or "Group" ? Rbac : null)],
        [typeof(V1NetworkPolicy)] = [Empty("spec")],
        [typeof(V1NetworkPolicySpec)] =
        [
            Empty("podSelector"),
            new("policyTypes", spec =>
                spec["egress"] is JsonArray { Count: > 0 } ? new JsonArray("Ingress", "Egress") : new JsonArray("Ingress")),
        ],
        [typeof(V1CustomResourceDefinitionSpec)] = [Empty("conversion")],
        [typeof(V1CustomResourceConversion)] = [new("strategy", "None")],
        [typeof(V1CustomResourceDefinitionNames)] =
        [
            new("singular", names => names["kind"].AsText().ToLowerInvariant()), new("listKind", names => $"{names["kind"].AsText()}List"),
        ],
        [typeof(V1CertificateSigningRequest)] = [Empty("status")],
        [typeof(V1VolumeAttachment)] = [new("status", new JsonObject { ["attached"] = false })],
        [typeof(V1CSIDriverSpec)] =
        [
            new("attachRequired", true), new("podInfoOnMount", false), new("storageCapacity", false), new("requiresRepublish", false),
            new("seLinuxMount", false), new("fsGroupPolicy", "ReadWriteOnceWithFSType"),
            new("volumeLifecycleModes", new JsonArray("Persistent")),
        ],
        [typeof(V1CSIDriver)] = [Empty("spec")],
        [typeof(V1ValidatingAdmissionPolicySpec)] = [new("failurePolicy", "Fail")],
        [typeof(V1MatchResources)] = [new("matchPolicy", "Equivalent"), Empty("namespaceSelector"), Empty("objectSelector")],
        [typeof(V1NamedRuleWithOperations)] = [new("scope", "*")],
        [typeof(V1FlowSchemaSpec)] = [new("matchingPrecedence", 1000)],
        [typeof(V1LimitedPriorityLevelConfiguration)] = [new("nominalConcurrencyShares", 30)],
        [typeof(V1ValidatingWebhook)] = Webhook,
        [typeof(V1MutatingWebhook)] = [.. Webhook, new("reinvocationPolicy", "Never")],
        [typeof(V1RuleWithOperations)] = [new("scope", "*")],
        [typeof(Admissionregistrationv1ServiceReference)] = [Https],
        [typeof(Apiextensionsv1ServiceReference)] = [Https],
        [typeof(Apiregistrationv1ServiceReference)] = [Https],
    };

    /// <summary>A headless Service without a selector. It takes endpoints of both IP families, whatever the cluster has.</summary>
    static bool IsOnlyAName(JsonObject spec) =>
        spec["clusterIP"].AsText() == "None" && spec["selector"] is not JsonObject { Count: > 0 };

    /// <summary>Writes into a document what it leaves out, and returns it.</summary>
    public static JsonObject FillIn(JsonObject document, Type model)
    {
        Spelling.Rewrite(document, model);
        if (document["metadata"] is JsonObject metadata) Spelling.Rewrite(metadata, typeof(V1ObjectMeta));
        foreach (var (field, of) in ByModel.GetValueOrDefault(model, []))
            if (document[field] is null && of(document) is { } value) document[field] = value;
        if (model == typeof(V1PersistentVolumeClaim) && document.Parent is JsonArray && document["status"] is JsonObject status)
            status["phase"] ??= "Pending";
        if (model == typeof(V1Pod) && document["spec"] is JsonObject pod) FillInPod(pod);
        foreach (var (part, itsModel) in PartsOf(document, model)) FillIn(part, itsModel);
        return document;
    }

    /// <summary>What a pod gets and a template does not.</summary>
    static void FillInPod(JsonObject spec)
    {
        Spelling.Rewrite(spec, typeof(V1PodSpec));
        spec["serviceAccountName"] ??= spec["serviceAccount"]?.DeepClone() ?? "default";
        spec["serviceAccount"] = spec["serviceAccountName"]!.DeepClone();
        spec["enableServiceLinks"] ??= true;
        foreach (var list in (ReadOnlySpan<string>)["containers", "initContainers"])
            foreach (var container in spec[list] as JsonArray ?? [])
                if (container.Below("resources") is JsonObject resources && resources["limits"] is JsonObject { Count: > 0 } limits
                    && (resources["requests"] ??= new JsonObject()) is JsonObject requests)
                    foreach (var (name, limit) in limits) requests[name] ??= limit?.DeepClone();
    }

    /// <summary>A pod that names its account gets a token. It must not get one only because a webhook saw it with its defaults.</summary>
    public static void KeepAccountUnnamed(JsonNode? mutatedSpec, JsonNode? writtenSpec)
    {
        string[] fields = ["serviceAccountName", "serviceAccount"];
        if (mutatedSpec is JsonObject spec && spec[fields[0]].AsText() == "default" && fields.All(one => writtenSpec.Below(one) is null))
            foreach (var field in fields) spec.Remove(field);
    }

    /// <summary>
    /// Takes out, in place, what Kubernetes reads as unset: nulls, and the zero value of a field with a default. Charts render empty
    /// values, and Go clients send <c>targetPort: 0</c>. A null in a map of strings is an empty string.
    /// </summary>
    public static void DropUnset(JsonObject document, Type model)
    {
        var (known, defaults) = (ModelFields.Of(model), ByModel.GetValueOrDefault(model, []));
        foreach (var (field, value) in document.ToArray())
        {
            if (!known.TryGetValue(field, out var property)) continue;
            if (value is null || value is JsonValue && defaults.Any(one => one.Field == field) && IsZero(model, value))
                document.Remove(field);
            else if (value is JsonObject pairs && property.PropertyType == typeof(IDictionary<string, string>))
                foreach (var (key, _) in pairs.Where(pair => pair.Value is null).ToArray()) pairs[key] = "";
        }
        foreach (var (part, itsModel) in ModelFields.PartsOf(document, model)) DropUnset(part, itsModel);

        // Other numbers with a default are pointers in Go, and their 0 is meant.
        static bool IsZero(Type model, JsonNode value) => value.ToJsonString() is var json
            && (json == "\"\"" || json == "0" && (model == typeof(V1Probe) || model == typeof(V1ServicePort)));
    }

    /// <summary>A copy of a document without what <see cref="FillIn"/> would write.</summary>
    public static JsonObject Without(JsonObject document, Type model) => TakeOut((JsonObject)document.DeepClone(), model);

    static JsonObject TakeOut(JsonObject document, Type model)
    {
        foreach (var (part, itsModel) in PartsOf(document, model)) TakeOut(part, itsModel);
        foreach (var (field, of) in ByModel.GetValueOrDefault(model, []))
            if (JsonNode.DeepEquals(document[field], of(document))) document.Remove(field);
        return document;
    }

    static IEnumerable<(JsonObject Part, Type Model)> PartsOf(JsonObject document, Type model)
    {
        if (model == typeof(V1CustomResourceValidation)) yield break; // A schema has no defaults, and may be long.
        if (model == typeof(V1JobTemplateSpec))
        {
            // As in Kubernetes, a Job's own defaults are not in its template. Those of its pods are.
            if (document.Below("spec", "template") is JsonObject pods) yield return (pods, typeof(V1PodTemplateSpec));
            yield break;
        }
        foreach (var (field, value) in document)
        {
            if (value is null or JsonValue || field is "metadata" or "status") continue;
            if (FieldTypesRule.ModelOf(model, field) is not { } inner) continue;
            if (value is JsonObject one) yield return (one, inner);
            else foreach (var item in ((JsonArray)value).OfType<JsonObject>()) yield return (item, inner);
        }
    }

    static bool ScalesUp(JsonObject rules) => rules.Parent is JsonObject && rules.GetPropertyName() == "scaleUp";

    static Default OfClaimTemplate(string field, JsonNode value) =>
        new(field, claim => claim.Parent is JsonArray ? value.DeepClone() : null);

    static Default Empty(string field) => new(field, _ => new JsonObject());
}
