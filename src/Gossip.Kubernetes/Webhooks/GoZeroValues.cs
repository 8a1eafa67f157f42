using System.Text.Json.Nodes;
using Gossip.Kubernetes.Models;
using k8s.Models;

namespace Gossip.Kubernetes.Webhooks;

/// <summary>
/// What Kubernetes' Go types write although nobody set it: structures that are no pointers, and fields without <c>omitempty</c>.
/// Fields that validation requires, or that have a default, are left out here.
/// </summary>
static class GoZeroValues
{
    const string Metadata = """{"metadata":{}}""", Rules = """{"rules":null}""", Replicas = """{"replicas":0}""";
    const string Balancer = """{"loadBalancer":{}}""", Resources = """{"resources":{}}""", Value = """{"value":""}""";

    static readonly Dictionary<Type, string> ByModel = new()
    {
        [typeof(V1ObjectMeta)] = """{"creationTimestamp":null}""",
        [typeof(V1PodTemplateSpec)] = Metadata,
        [typeof(V1JobTemplateSpec)] = Metadata,
        [typeof(V1PersistentVolumeClaimTemplate)] = Metadata,
        [typeof(V1PersistentVolumeClaimSpec)] = Resources,
        [typeof(V1EphemeralContainer)] = Resources,
        [typeof(V1HTTPHeader)] = Value,
        [typeof(V1Sysctl)] = Value,
        [typeof(V1ProjectedVolumeSource)] = """{"sources":null}""",
        [typeof(V1TypedLocalObjectReference)] = """{"apiGroup":null}""",
        [typeof(V1TypedObjectReference)] = """{"apiGroup":null}""",
        [typeof(V1PodCondition)] = """{"lastProbeTime":null,"lastTransitionTime":null}""",
        [typeof(V1ContainerStatus)] = """{"state":{},"lastState":{},"imageID":""}""",
        [typeof(V1PodFailurePolicyOnExitCodesRequirement)] = """{"containerName":null}""",
        [typeof(V1PodFailurePolicyRule)] = """{"onExitCodes":null}""",
        [typeof(V1Role)] = Rules,
        [typeof(V1ClusterRole)] = Rules,
        [typeof(V1LimitRangeSpec)] = """{"limits":null}""",
        [typeof(V1EndpointSlice)] = """{"endpoints":null,"ports":null}""",
        [typeof(V1CSINodeSpec)] = """{"drivers":null}""",
        [typeof(V1CSINodeDriver)] = """{"topologyKeys":null}""",
        [typeof(V1ControllerRevision)] = """{"revision":0}""",
        [typeof(Corev1Event)] = """
            {"source":{},"involvedObject":{},"firstTimestamp":null,"lastTimestamp":null,"eventTime":null,"reportingComponent":"",
             "reportingInstance":""}
            """,
        [typeof(Eventsv1Event)] = """
            {"deprecatedSource":{},"regarding":{},"eventTime":null,"deprecatedFirstTimestamp":null,"deprecatedLastTimestamp":null}
            """,
        [typeof(V1NodeStatus)] = """
            {"daemonEndpoints":{"kubeletEndpoint":{"Port":0}},
             "nodeInfo":{"machineID":"","systemUUID":"","bootID":"","kernelVersion":"","osImage":"","containerRuntimeVersion":"",
                         "kubeletVersion":"","kubeProxyVersion":"","operatingSystem":"","architecture":""}}
            """,
        [typeof(V1ServiceStatus)] = Balancer,
        [typeof(V1IngressStatus)] = Balancer,
        [typeof(V1ReplicaSetStatus)] = Replicas,
        [typeof(V1ReplicationControllerStatus)] = Replicas,
        [typeof(V1StatefulSetStatus)] = """{"replicas":0,"availableReplicas":0}""",
        [typeof(V1DaemonSetStatus)] = """{"currentNumberScheduled":0,"numberMisscheduled":0,"desiredNumberScheduled":0,"numberReady":0}""",
        [typeof(V1PodDisruptionBudgetStatus)] = """{"disruptionsAllowed":0,"currentHealthy":0,"desiredHealthy":0,"expectedPods":0}""",
        [typeof(V1HorizontalPodAutoscalerStatus)] = """{"currentReplicas":0,"desiredReplicas":0}""",
        [typeof(V2HorizontalPodAutoscalerStatus)] = """{"desiredReplicas":0,"currentMetrics":null}""",
        [typeof(V1CustomResourceDefinitionStatus)] = """{"conditions":null,"acceptedNames":{"plural":"","kind":""}}""",
    };

    /// <summary>Writes them into an object of a kind, in place.</summary>
    public static void FillIn(JsonObject document, Type model)
    {
        var known = ModelFields.Of(model);
        if (known.ContainsKey("spec")) document["spec"] ??= new JsonObject();
        FillInPart(document, model);
        if (model == typeof(V1CSINode)) return; // Its status is newer than 1.32.
        if (known.TryGetValue("status", out var field) && (document["status"] ??= new JsonObject()) is JsonObject status)
            FillInPart(status, field.PropertyType);
    }

    static void FillInPart(JsonObject part, Type model)
    {
        if (model == typeof(V1CustomResourceValidation)) return; // A schema has none, and may be long.
        if (ByModel.TryGetValue(model, out var zeros))
            foreach (var (name, zero) in JsonNode.Parse(zeros)!.AsObject()) part.TryAdd(name, zero?.DeepClone());
        // Go keeps the deprecated name of this field in step.
        if (model == typeof(V1PodSpec) && (part["serviceAccountName"] ?? part["serviceAccount"]) is { } account)
            foreach (var name in (ReadOnlySpan<string>)["serviceAccountName", "serviceAccount"]) part[name] = account.DeepClone();
        foreach (var (inner, itsModel) in ModelFields.PartsOf(part, model)) FillInPart(inner, itsModel);
    }
}
