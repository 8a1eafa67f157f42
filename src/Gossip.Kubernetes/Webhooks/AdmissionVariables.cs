using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Cel.Libraries;
using Gossip.Kubernetes.Cel.Values;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Security;
using Gossip.Kubernetes.Security.Access;

namespace Gossip.Kubernetes.Webhooks;

/// <summary>What the expressions of webhooks and policies can read of a request. Each is made when it is first read.</summary>
/// <param name="original">What the client sent, of which <paramref name="request"/> may be a conversion.</param>
sealed class AdmissionVariables(AdmissionRequest request, AdmissionRequest original, Caller caller)
{
    public const string Authorizer = "authorizer", RequestResource = "authorizer.requestResource", Namespace = "namespaceObject";

    public static readonly ImmutableDictionary<string, CelType> Types = new Dictionary<string, CelType>
    {
        ["object"] = CelType.Dyn,
        ["oldObject"] = CelType.Dyn,
        ["request"] = CelType.Dyn,
        [Namespace] = CelType.Dyn,
        [Authorizer] = AccessCheck.Root,
        [RequestResource] = AccessCheck.OfResource,
    }.ToImmutableDictionary();

    readonly Dictionary<string, object?> known = [];

    /// <summary>Null for an unknown name.</summary>
    public object? Find(string name) => known.TryGetValue(name, out var value) ? value : known[name] = Make(name);

    object? Make(string name) => name switch
    {
        "object" => JsonValues.Of(request.Object),
        "oldObject" => JsonValues.Of(request.OldObject),
        "request" => JsonValues.Of((request with { Object = null, OldObject = null }).ToJson(original, caller)),
        Namespace => JsonValues.Of(NamespaceObject()),
        Authorizer => new AccessCheck(new AccessTable(request.Cluster), caller),
        RequestResource => (AccessCheck)Find(Authorizer)! with
        {
            Type = AccessCheck.OfResource,
            Group = original.Kind.Group,
            Resource = original.Kind.Plural,
            Subresource = original.Subresource,
            Namespace = original.Name.Namespace,
            Name = original.Name.Name,
        },
        _ => null,
    };

    JsonObject? NamespaceObject() => request.Kind.Namespaced
        ? NamespaceKind.Instance.Find(NamespaceKind.Instance.Name("", request.Name.Namespace), request.Cluster)?.Render()
        : null;
}
