using System.Globalization;
using Gossip.Ingress.Routing;
using Gossip.Kubernetes.Ingresses;
using Microsoft.AspNetCore.Http;

namespace Gossip.Ingress.Proxying;

/// <summary>Sets the CORS headers in place of the pod, as ingress-nginx does.</summary>
static class Cors
{
    /// <summary>Adds the headers to whatever response the request gets.</summary>
    /// <returns>The response to an OPTIONS request, which reaches no pod and needs no authentication; else null.</returns>
    public static LocalReply? Apply(Call call, CorsRule rule)
    {
        var origin = call.Request.Headers.Origin.ToString();
        var isOpen = rule.Origins.Contains("*");
        var isAllowed = isOpen || rule.Origins.Any(allowed => Matches(allowed, origin));
        call.Response.OnStarting(() =>
        {
            var headers = call.Response.Headers;
            if (!isOpen) headers.Append("Vary", "Origin");
            if (!isAllowed) return Task.CompletedTask;
            headers.AccessControlAllowOrigin = isOpen ? "*" : origin;
            headers.AccessControlAllowCredentials = rule.AllowsCredentials ? "true" : null;
            headers.AccessControlAllowMethods = rule.Methods;
            headers.AccessControlAllowHeaders = rule.Headers;
            if (rule.Exposed is not null) headers.AccessControlExposeHeaders = rule.Exposed;
            headers.AccessControlMaxAge = rule.MaxAge.ToString(CultureInfo.InvariantCulture);
            return Task.CompletedTask;
        });
        return HttpMethods.IsOptions(call.Request.Method) ? new LocalReply(StatusCodes.Status204NoContent, "") : null;
    }

    /// <summary>A wildcard stands for one label.</summary>
    static bool Matches(string allowed, string origin)
    {
        if (allowed.Split('*') is not [var scheme, ['.', ..] parent])
            return origin.Length > 0 && origin.Equals(allowed.TrimEnd('/'), StringComparison.OrdinalIgnoreCase);
        return origin.Length > scheme.Length + parent.Length && origin.StartsWith(scheme, StringComparison.OrdinalIgnoreCase)
            && origin.EndsWith(parent, StringComparison.OrdinalIgnoreCase)
            && origin[scheme.Length..^parent.Length].All(letter => char.IsAsciiLetterOrDigit(letter) || letter == '-');
    }
}
