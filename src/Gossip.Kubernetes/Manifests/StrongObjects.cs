using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Registers;
using Gossip.Core.Requests;

namespace Gossip.Kubernetes.Manifests;

/// <summary>Objects that this server keeps in registers for itself.</summary>
static class StrongObjects
{
    /// <summary>Of all nodes that ask this at once, one succeeds.</summary>
    public static CreateObject Create(ObjectName name, JsonObject? content = null)
    {
        content ??= [];
        content["metadata"] = new JsonObject { ["annotations"] = new JsonObject { [StrongWrites.Annotation] = "strong" } };
        return new CreateObject(name, "gossip.dev/v1", ManifestMapper.ToFields(content));
    }
}
