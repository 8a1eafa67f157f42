using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Security;
using Gossip.Kubernetes.Security.Access;

namespace Gossip.Kubernetes.Policies;

/// <summary>A policy can show its parameters in messages, so whoever chooses them must be allowed to read them.</summary>
static class ParamAccess
{
    public static IEnumerable<FieldError> Problems(
        Submission submission, JsonObject? old, Caller caller, ClusterAccess node, ClusterIndex cluster)
    {
        var spec = submission.Root["spec"];
        var isPolicy = submission.Kind == AdmissionPolicyKind.Policy;
        var field = isPolicy ? "paramKind" : "paramRef";
        if (spec.Below(field) is not { } chosen || IsUnchanged(field) && IsUnchanged("policyName")) yield break;
        var policy = isPolicy ? new AdmissionPolicy(spec) : AdmissionPolicy.Find(spec.Below("policyName").AsText(), cluster);
        if (policy is { ParamKind: null }) yield break;
        // What is not known yet could become any kind.
        var kind = policy?.ParamKind is var (apiVersion, name) ? node.KindsOf(cluster).Find(apiVersion, name) : null;
        var isAllowed = new AccessTable(cluster).Allows(caller, new AccessRequest
        {
            Verb = "get",
            Group = kind?.Group ?? "*",
            Resource = kind?.Plural ?? "*",
            Namespace = isPolicy ? "" : chosen.Below("namespace").AsText(),
            Name = isPolicy ? "" : chosen.Below("name").AsText(),
        });
        if (!isAllowed)
            yield return FieldError.Forbidden(
                $"spec.{field}", $"user {caller.Name} must have \"get\" permission on the objects that it refers to");

        bool IsUnchanged(string name) => JsonNode.DeepEquals(spec.Below(name), old.Below("spec", name));
    }
}
