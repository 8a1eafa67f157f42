using System.Diagnostics.CodeAnalysis;
using Gossip;
using Gossip.Dashboard.Hosting;
using Gossip.Kubernetes.Api.Pods;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.HttpLogging;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.WebSockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Microsoft.AspNetCore.Builder;

/// <summary>Mounts the dashboard in a host app.</summary>
public static class GossipDashboardExtensions
{
    const string Rest = "gossipDashboardPath";

    /// <summary>
    /// Serves the dashboard of the cluster that <c>AddGossip</c> joins. If you call <c>RequireAuthorization</c> on the result, it admits
    /// whoever meets that policy. Otherwise visitors need a link from <c>gossip ui-link</c>, except local ones in Development.
    /// </summary>
    /// <param name="endpoints">The host app.</param>
    /// <param name="path">Where the page is.</param>
    /// <param name="isReadOnly">
    /// Whether a visitor may only look. All others can scale workloads, drain nodes, run schedules and open terminals in pods.
    /// </param>
    /// <exception cref="InvalidOperationException"><c>AddGossip</c> was not called.</exception>
    public static IEndpointConventionBuilder MapGossipDashboard(
        this IEndpointRouteBuilder endpoints, [StringSyntax("Route")] string path = "/gossip", Func<HttpContext, bool>? isReadOnly = null)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        ArgumentNullException.ThrowIfNull(path);
        var services = endpoints.ServiceProvider;
        var node = services.GetService<GossipNode>() ?? throw new InvalidOperationException(
            "MapGossipDashboard needs a node. Call builder.Services.AddGossip(...) before building the app.");
        var gateway = new HostGateway(node, isReadOnly, services);
        services.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted.Register(() => _ = gateway.ServePeersAsync());
        // The app need not call UseWebSockets for the terminal.
        var sockets = new WebSocketMiddleware(HandleAsync, Options.Create(ConsoleSocket.Options), NullLoggerFactory.Instance);
        return endpoints.Map($"{path.TrimEnd('/')}/{{**{Rest}}}", sockets.Invoke)
            .WithDisplayName("Gossip dashboard")
            .WithMetadata(new OutputCacheAttribute { NoStore = true }) // The app's cache would answer without asking who may visit.
            .WithHttpLogging(HttpLoggingFields.RequestProperties | HttpLoggingFields.ResponseStatusCode) // Bodies hold logins.
            .DisableRequestTimeout()
            .ExcludeFromDescription();

        Task HandleAsync(HttpContext context)
        {
            var (rest, whole) = (context.GetRouteValue(Rest) as string ?? "", context.Request.PathBase + context.Request.Path);
            if (rest.Length > 0 || whole.Value is null or "" or [.., '/']) return gateway.HandleAsync(context, rest);
            // The page's URLs are relative, so they need the slash. So is this one, because a proxy may have cut a prefix off.
            context.Response.Redirect($"./{whole.ToUriComponent().Split('/')[^1]}/");
            return Task.CompletedTask;
        }
    }
}
