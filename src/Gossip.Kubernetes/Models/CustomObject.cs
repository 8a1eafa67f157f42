using System.Text.Json.Serialization;
using k8s.Models;

namespace Gossip.Kubernetes.Models;

/// <summary>What every custom object has; the rest says its schema.</summary>
sealed class CustomObject
{
    [JsonPropertyName("apiVersion")]
    public string? ApiVersion { get; set; }

    [JsonPropertyName("kind")]
    public string? Kind { get; set; }

    [JsonPropertyName("metadata")]
    public V1ObjectMeta? Metadata { get; set; }
}
