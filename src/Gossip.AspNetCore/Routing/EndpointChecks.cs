using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.Mvc.RazorPages;
using Microsoft.AspNetCore.SignalR;

namespace Gossip.AspNetCore;

/// <summary>Rejects uses of <c>RouteToInstance</c> that cannot work.</summary>
static class EndpointChecks
{
    /// <summary>All methods of a hub or a page share one endpoint, which does not get their attributes.</summary>
    public static void RequireAttributeOnClass(Endpoint endpoint)
    {
        if (SharedMethodsOf(endpoint).FirstOrDefault(method => method.IsDefined(typeof(RouteToInstanceAttribute))) is not { } found) return;
        var type = found.ReflectedType?.Name;
        throw new InvalidOperationException(
            $"[RouteToInstance] cannot route the method {type}.{found.Name} of a hub or a Razor page. Put it on the class {type}.");
    }

    public static void RequireUnreservedQueryKey(EndpointBuilder endpoint, string? name)
    {
        var isSignalR = endpoint.Metadata.Any(item => item is HubMetadata or NegotiateMetadata);
        if (!isSignalR || !"id".Equals(name, StringComparison.OrdinalIgnoreCase)) return;
        throw new InvalidOperationException($"Cannot route {endpoint.DisplayName} by the query parameter '{name}', which SignalR uses for "
            + "its connections. Give the key another name, or put {id} into the path.");
    }

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "MapHub keeps a hub's public methods.")]
    static IEnumerable<MethodInfo> SharedMethodsOf(Endpoint endpoint) => endpoint.Metadata.GetMetadata<HubMetadata>()?.HubType.GetMethods()
        ?? endpoint.Metadata.GetMetadata<CompiledPageActionDescriptor>()?.HandlerMethods.Select(handler => handler.MethodInfo)
        ?? [];
}
