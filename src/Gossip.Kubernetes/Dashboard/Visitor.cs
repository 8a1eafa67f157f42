using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Security;
using Gossip.Kubernetes.Security.Access;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.Kubernetes.Dashboard;

/// <summary>What the sender of one request may see and do. It keeps its decisions, so a stream can tell when one changes.</summary>
sealed class Visitor(HttpContext context, AccessTable table)
{
    readonly Dictionary<Permission, bool> decisions = [];

    public Caller Caller { get; } = context.Features.GetRequiredFeature<Caller>();

    /// <summary>A host app has admitted the visitor only to look, whatever the roles say.</summary>
    public bool IsReadOnly { get; } = context.Features.Get<HostedCaller>() is { IsReadOnly: true };

    public static Permission On(string verb, ServedKind kind, string ns = "", string name = "", string subresource = "") =>
        new(verb, kind.Group, kind.Plural, ns, name) { Subresource = subresource };

    /// <summary>Of what host apps declare. It belongs to no namespace.</summary>
    public static Permission OnHosts(string verb, string resource, string subresource = "", string name = "") =>
        new(verb, "gossip.dev", resource, Name: name) { Subresource = subresource };

    public bool May(Permission permission)
    {
        if (Caller.IsMaster) return true;
        if (!decisions.TryGetValue(permission, out var isAllowed)) decisions[permission] = isAllowed = Decide(permission);
        return isAllowed;
    }

    public bool MayList(ServedKind kind, string ns = "") => Caller.IsMaster || May(On("list", kind, ns));

    /// <summary>For writes, terminals and payloads.</summary>
    public bool MayAct(Permission permission) => !IsReadOnly && May(permission);

    /// <summary>Goes by these roles from now on. True if that changes an earlier decision.</summary>
    public bool Update(AccessTable newer)
    {
        if (table.IsSameAs(newer)) return false;
        table = newer;
        if (decisions.All(earlier => Decide(earlier.Key) == earlier.Value)) return false;
        decisions.Clear();
        return true;
    }

    bool Decide(Permission permission) => table.Allows(Caller, AccessRequest.Of(permission));
}
