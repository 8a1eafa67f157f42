using System.Text.Json.Nodes;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Security;

namespace Gossip.Kubernetes.Api;

/// <summary>Approvers trust a CertificateSigningRequest to say who made it, so no client may choose that.</summary>
static class CertificateRequests
{
    /// <param name="present">Null for a new request.</param>
    /// <param name="caller">Null for a host app, which holds the cluster key.</param>
    /// <returns>Whether the document is such a request.</returns>
    public static bool NameRequester(ServedKind kind, JsonObject root, JsonObject? present, Caller? caller)
    {
        if (kind is not InertKind { HasApproval: true } || caller is null) return false;
        var (spec, requester) = ((root["spec"] ??= new JsonObject()).AsObject(), present is null ? caller.ToUserInfo() : present["spec"]);
        foreach (var field in (ReadOnlySpan<string>)["username", "uid", "groups", "extra"])
            if (requester?[field] is { } value) spec[field] = value.DeepClone();
            else spec.Remove(field);
        return true;
    }
}
