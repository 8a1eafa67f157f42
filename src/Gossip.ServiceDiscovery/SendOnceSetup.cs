using Gossip.Node.Calls;
using Microsoft.Extensions.Http;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.ServiceDiscovery;

namespace Gossip.ServiceDiscovery;

/// <summary>Applies <see cref="SendOnce"/> to the requests that service discovery has pointed at a replica.</summary>
sealed class SendOnceSetup(ResolvedEndpoints resolved) : IPostConfigureOptions<HttpClientFactoryOptions>
{
    public void PostConfigure(string? name, HttpClientFactoryOptions options) => options.HttpMessageHandlerBuilderActions.Add(builder =>
    {
        // The type of the resolving handler is internal.
        var resolves = builder.AdditionalHandlers.Any(handler => handler.GetType().Assembly == typeof(ServiceEndpointResolver).Assembly);
        if (resolves) builder.AdditionalHandlers.Add(new Handler(resolved));
    });

    sealed class Handler(ResolvedEndpoints resolved) : DelegatingHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            using var changes = resolved.Contains(request.RequestUri) ? SendOnce.Prepare(request) : default;
            return await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
        }
    }
}
