using System.Net;
using System.Text.Json.Nodes;
using Gossip.Core.Membership;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds;

namespace Gossip.Kubernetes.Dashboard.Details;

/// <summary>What the CLI needs from a user who may list neither nodes nor namespaces.</summary>
static class ClientHints
{
    /// <summary>A client tries them all at once.</summary>
    const int MaxServers = 16;

    /// <summary>The APIs that a client can move to, those of live nodes first.</summary>
    /// <param name="client">Its address. Another machine's loopback URL would lead it to the wrong node.</param>
    public static JsonObject Servers(ClusterView view, IPAddress? client)
    {
        var isLocal = client is not null && IPAddress.IsLoopback(client);
        var urls = from member in view.Nodes.Select(node => node.Member)
                   where member.State != MemberState.Left
                   where Uri.TryCreate(member.Card.ApiUrl, UriKind.Absolute, out var url) && url.Scheme == Uri.UriSchemeHttps
                       && (!url.IsLoopback || isLocal && IPAddress.IsLoopback(IPEndPoint.Parse(member.Address.ToString()).Address))
                   orderby member.State != MemberState.Alive
                   select (JsonNode)member.Card.ApiUrl;
        return new JsonObject { ["servers"] = new JsonArray([.. urls.Take(MaxServers)]) };
    }

    /// <summary>The namespaces that have objects, and whose pods the visitor may list.</summary>
    public static JsonObject Namespaces(ClusterView view, Visitor visitor)
    {
        var names = view.Objects.Select(stored => stored.Name.Namespace).Distinct()
            .Where(name => name.Length > 0 && visitor.MayList(PodKind.Instance, name)).Order(StringComparer.Ordinal);
        return new JsonObject { ["namespaces"] = new JsonArray([.. names.Select(name => (JsonNode)name)]) };
    }
}
