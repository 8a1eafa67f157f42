using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Cel.Values;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Webhooks;

namespace Gossip.Kubernetes.Policies;

/// <summary>Enforces the bound ValidatingAdmissionPolicies on one request.</summary>
sealed class PolicyAdmission(AdmissionRequest request, Requester requester, ClusterAccess node)
{
    /// <summary>The audit annotation of the action Audit.</summary>
    public const string FailureKey = "validation.policy.admission.k8s.io/validation_failure";

    ApiAnswer? denial;

    /// <summary>Each with the version that it wants the request in.</summary>
    public static IEnumerable<(AdmissionPolicy Policy, PolicyBinding Binding, ServedKind Kind)> Matching(
        AdmissionRequest request, ClusterAccess node)
    {
        if (request.Kind is AdmissionPolicyKind) yield break; // so that a broken policy can be removed
        var versions = request.Versions(node);
        foreach (var binding in PolicyBinding.All(request.Cluster))
        {
            if (AdmissionPolicy.Find(binding.PolicyName, request.Cluster) is not { } policy) continue;
            if (policy.Match.VersionFor(request, versions) is { } kind && binding.Match.Keeps(request, versions))
                yield return (policy, binding, kind);
        }
    }

    /// <exception cref="RequestRejected">With the first denial, after all policies have been evaluated.</exception>
    public async Task ValidateAsync(CancellationToken ct)
    {
        // All share the write's time, so one that cannot fail the write must not use it up before one that can.
        var ordered = Matching(request, node).OrderBy(one => !one.Binding.Actions.Contains("Deny") ? 2 : one.Policy.IgnoresFailure ? 1 : 0);
        foreach (var (policy, binding, kind) in ordered)
        {
            if (!policy.Match.Selects(request) || !binding.Match.Selects(request)) continue;
            foreach (var broken in policy.Broken)
                requester.Warn(
                    $"{Requester.PolicyFailed} '{binding.PolicyName}', which does not compile ({broken.Problem}): {broken.Source}");
            var (found, problem) = await PolicyParams.FindAsync(policy, binding, request, node, ct);
            if (problem is not null && !policy.IgnoresFailure) Act(binding, new(problem) { AlwaysDenies = true });
            if (found.Length == 0) continue;
            var variables = new AdmissionVariables(await request.ConvertAsync(kind, node, ct), request, requester.Caller);
            foreach (var parameters in found)
            {
                var run = await request.Deadline.RunAsync(meter => PolicyRun.Of(policy, variables, JsonValues.Of(parameters), meter), ct);
                foreach (var failure in run.Failures) Act(binding, failure);
                foreach (var (key, value) in run.Annotations) requester.Annotate($"{binding.PolicyName}/{key}", value);
            }
        }
        if (denial is not null) throw new RequestRejected(denial);
    }

    void Act(PolicyBinding binding, PolicyFailure failure)
    {
        var actions = failure.AlwaysDenies ? ["Deny"] : binding.Actions;
        var names = $"'{binding.PolicyName}' with binding '{binding.Name}'";
        // Who may remove the binding gains nothing by skipping it.
        var isWaived = requester.IsRestoring && requester.May("delete", AdmissionPolicyKind.Binding, binding.Name, request.Cluster);
        if (actions.Contains("Deny") && !isWaived)
            denial ??= Denial($"ValidatingAdmissionPolicy {names} denied request: {failure.Message}", failure.Reason);
        if (actions.Contains("Warn") || actions.Contains("Deny") && isWaived)
            requester.Warn($"{Requester.PolicyFailed} {names}: {failure.Message}");
        if (!actions.Contains("Audit") && !isWaived) return;
        var entry = new JsonObject
        {
            ["message"] = Names.Shorten(failure.Message, 1024),
            ["policy"] = binding.PolicyName,
            ["binding"] = binding.Name,
            ["expressionIndex"] = failure.Index,
            ["validationActions"] = new JsonArray([.. binding.Actions.Select(action => (JsonNode)action)]),
        };
        requester.Annotate(FailureKey, entry.ToJsonString());
    }

    ApiAnswer Denial(string message, string reason)
    {
        var body = Statuses.Forbidden(request.Kind, request.Name.Name, message).Body;
        var code = reason switch { "Unauthorized" => 401, "Forbidden" => 403, "RequestEntityTooLarge" => 413, _ => 422 };
        body["code"] = code;
        body["reason"] = code == 422 ? "Invalid" : reason;
        body["details"]!["causes"] = new JsonArray(new JsonObject { ["message"] = message });
        return new(code, body);
    }
}
