using System.Text.Json;
using System.Text.Json.Nodes;
using k8s.Models;

namespace Gossip.Kubernetes.Manifests;

/// <summary>The empty and zero values that Kubernetes leaves out of a response. (Source: <c>omitempty</c> in its Go types.)</summary>
static class OmittedValues
{
    /// <summary>Fields that are no pointers in Go, so that false and 0 are the same as none.</summary>
    static readonly HashSet<string> Zero =
    [
        "chapAuthDiscovery", "chapAuthSession", "clusterScope", "globalDefault", "healthCheckNodePort", "minReadySeconds", "nodePort",
        "number", "paused", "publishNotReadyAddresses", "sslEnabled", "unschedulable",
    ];

    /// <summary>Pointers and required fields, of which an empty value is shown.</summary>
    static readonly HashSet<(Type, string)> Kept =
    [
        (typeof(Corev1EndpointPort), "appProtocol"), (typeof(Corev1Event), "reportingComponent"),
        (typeof(Corev1Event), "reportingInstance"), (typeof(Discoveryv1EndpointPort), "appProtocol"), (typeof(V1ClusterRole), "rules"),
        (typeof(V1CSINodeSpec), "drivers"), (typeof(V1CSIVolumeSource), "fsType"), (typeof(V1Endpoint), "hostname"),
        (typeof(V1Endpoint), "nodeName"), (typeof(V1Endpoint), "zone"), (typeof(V1EndpointSlice), "endpoints"),
        (typeof(V1EndpointSlice), "ports"), (typeof(V1HTTPHeader), "value"), (typeof(V1IngressSpec), "ingressClassName"),
        (typeof(V1LeaseSpec), "holderIdentity"), (typeof(V1LeaseSpec), "preferredHolder"), (typeof(V1LimitRangeSpec), "limits"),
        (typeof(V1LocalVolumeSource), "fsType"), (typeof(V1NodeSelector), "nodeSelectorTerms"),
        (typeof(V1PersistentVolumeClaimSpec), "storageClassName"), (typeof(V1PersistentVolumeClaimSpec), "volumeAttributesClassName"),
        (typeof(V1PodDNSConfigOption), "value"), (typeof(V1ProjectedVolumeSource), "sources"), (typeof(V1Role), "rules"),
        (typeof(V1ServicePort), "appProtocol"), (typeof(V1Sysctl), "value"), (typeof(V1TypedLocalObjectReference), "apiGroup"),
        (typeof(V1TypedObjectReference), "apiGroup"), (typeof(V1TypedObjectReference), "namespace"),
    ];

    /// <param name="type">Of the field. That of a list or map is generic.</param>
    public static bool Includes(Type model, string name, JsonNode value, Type type)
    {
        var isEmpty = value switch
        {
            JsonArray items => items.Count == 0 && type.IsGenericType,
            JsonObject pairs => pairs.Count == 0 && type.IsGenericType,
            _ when value.GetValueKind() == JsonValueKind.String => type == typeof(string) && value.AsText().Length == 0,
            _ => Zero.Contains(name) && value.ToJsonString() is "false" or "0",
        };
        return isEmpty && !Kept.Contains((model, name));
    }
}
