using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.Features.Authentication;
using Microsoft.AspNetCore.Routing;

namespace Gossip.AspNetCore;

/// <summary>
/// The app's function from a request to its key. Its result after the middleware is what counts. But a key from the URL or the headers is
/// known during routing, which saves a second pass, so the function is first tried on a request that has nothing else.
/// </summary>
sealed class KeyFunction(Func<HttpContext, string?> function)
{
    volatile bool needsMiddleware;

    public string? Read(HttpContext http) => function(http);

    /// <summary>Middleware changes what the function reads, so a prediction would only send requests on a detour.</summary>
    public void StopPredicting() => needsMiddleware = true;

    /// <summary>Null if the function needs the user, the items, the services or the form, or a prediction has been wrong.</summary>
    public string? Predict(HttpContext http, RouteValueDictionary? values)
    {
        if (needsMiddleware) return null;
        var bare = CreateBare(http.Request, values);
        try
        {
            var key = function(bare);
            return HasNeededMiddleware(bare) ? null : key;
        }
        catch (Exception error) when (error is not OutOfMemoryException) // If it throws for the real request too, the app sees that.
        {
            if (HasNeededMiddleware(bare)) StopPredicting();
            return null;
        }
    }

    static DefaultHttpContext CreateBare(HttpRequest request, RouteValueDictionary? values)
    {
        var bare = new DefaultHttpContext();
        bare.Features.Set<IHttpRequestFeature>(new HttpRequestFeature
        {
            Protocol = request.Protocol,
            Method = request.Method,
            Scheme = request.Scheme,
            PathBase = request.PathBase.Value ?? "",
            Path = request.Path.Value ?? "",
            QueryString = request.QueryString.Value ?? "",
            Headers = request.Headers,
        });
        bare.Features.Set(request.HttpContext.Features.Get<IHttpConnectionFeature>());
        bare.Features.Set(request.HttpContext.Features.Get<ITlsConnectionFeature>());
        if (values is not null) bare.Request.RouteValues = values;
        return bare;
    }

    /// <summary>A context creates these features when they are first used.</summary>
    static bool HasNeededMiddleware(HttpContext bare) => bare.Features.Any(feature =>
        feature.Value is IHttpAuthenticationFeature or IItemsFeature or IServiceProvidersFeature or IFormFeature);
}
