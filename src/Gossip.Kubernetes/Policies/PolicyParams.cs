using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Webhooks;

namespace Gossip.Kubernetes.Policies;

/// <summary>Finds the parameter objects of a binding.</summary>
static class PolicyParams
{
    /// <returns>One null for a policy without parameters. With a problem, none.</returns>
    public static async Task<(JsonObject?[] Found, string? Problem)> FindAsync(
        AdmissionPolicy policy, PolicyBinding binding, AdmissionRequest request, ClusterAccess node, CancellationToken ct)
    {
        if (policy.ParamKind is not var (apiVersion, name)) return ([null], null);
        if (node.KindsOf(request.Cluster).Find(apiVersion, name) is not { } kind)
            return ([], $"failed to configure policy: failed to find resource referenced by paramKind: '{apiVersion}, Kind={name}'");
        if (binding.Params is not { } reference) return ([null], null);
        var @namespace = reference.Namespace.Length > 0 || !kind.Namespaced ? reference.Namespace : request.Name.Namespace;
        if (kind.Namespaced && @namespace.Length == 0)
            return Failed("cannot use namespaced paramRef in policy binding that matches cluster-scoped resources");
        if (!kind.Namespaced && @namespace.Length > 0)
            return Failed("paramRef.namespace must not be provided for a cluster-scoped `paramKind`");
        var reader = node.Read(request.Cluster);
        var stored = reference.Name.Length == 0
            ? reader.Choose(kind, new Choice(@namespace, "", reference.Selector, Api.Http.FieldSelector.Parse(kind, "", out _)!))
            : reader.Look(kind, @namespace, reference.Name) is { } named ? [named] : [];
        JsonObject[] found = [.. (await node.ShowAsync(kind, stored, ct)).Select(shown => shown.Parse())];
        return found.Length == 0 && reference.IsRequired
            ? Failed("no params found for policy binding with `Deny` parameterNotFoundAction")
            : (found, null);

        static (JsonObject?[], string?) Failed(string why) => ([], $"failed to configure binding: {why}");
    }
}
