using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Webhooks;

namespace Gossip.Kubernetes.Policies;

/// <summary>A ValidatingAdmissionPolicyBinding. Immutable.</summary>
sealed class PolicyBinding(string name, JsonNode? spec)
{
    static readonly ConditionalWeakTable<ObjectView, PolicyBinding> Parsed = [];

    /// <param name="Name">Empty if the selector chooses.</param>
    /// <param name="Namespace">Empty for that of the request.</param>
    public sealed record ParamReference(string Name, string Namespace, Selector Selector, bool IsRequired);

    public string Name => name;

    public string PolicyName { get; } = spec.Below("policyName").AsText();

    public RequestMatch Match { get; } = new(spec.Below("matchResources"));

    public string[] Actions { get; } = [.. (spec.Below("validationActions") as JsonArray ?? []).Select(action => action.AsText())];

    public ParamReference? Params { get; } = spec.Below("paramRef") is JsonObject given
        ? new(
            given["name"].AsText(), given["namespace"].AsText(), RequestMatch.SelectorOf(given["selector"]),
            IsRequired: given["parameterNotFoundAction"].AsText() != "Allow")
        : null;

    public static IEnumerable<PolicyBinding> All(ClusterIndex cluster) => cluster.ObjectsOf(AdmissionPolicyKind.Binding.Kind)
        .Select(held => Parsed.GetValue(held, one => new(one.Name.Name, ManifestMapper.ToJson(one)["spec"])));
}
