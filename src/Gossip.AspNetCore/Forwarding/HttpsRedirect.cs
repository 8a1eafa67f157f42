using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Extensions;
using Microsoft.AspNetCore.HttpsPolicy;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore;

/// <summary><c>UseHttpsRedirection</c> names the port of the host that runs it, but the client must return to the receiving host.</summary>
static class HttpsRedirect
{
    const string Prefix = "https://";
    const int DefaultPort = 443;

    /// <summary>Whether middleware redirects the request to its own URL on this host's HTTPS port.</summary>
    public static bool IsResponseTo(ArrivedRequest arrived)
    {
        if (arrived.HasRunHandler) return false;
        var http = arrived.Http;
        var request = http.Request;
        var isRedirect = http.Response.StatusCode is >= 300 and < 400;
        if (!isRedirect || request.IsHttps) return false;
        if (FindPort(http.RequestServices) is not { } port) return false;
        var url = UriHelper.BuildAbsolute("https", WithPort(request.Host, port), request.PathBase, request.Path, request.QueryString);
        return http.Response.Headers.Location == url;
    }

    public static void UseOwnPort(HttpContext http)
    {
        if (FindPort(http.RequestServices) is not { } port) return;
        var url = http.Response.Headers.Location.ToString();
        var path = url.IndexOf('/', Prefix.Length);
        var host = new HostString(url[Prefix.Length..path]);
        http.Response.Headers.Location = Prefix + WithPort(host, port).ToUriComponent() + url[path..];
    }

    static HostString WithPort(HostString host, int port) => port == DefaultPort ? new(host.Host) : new(host.Host, port);

    /// <summary>As that middleware does.</summary>
    public static int? FindPort(IServiceProvider services)
    {
        if (services.GetService<IOptions<HttpsRedirectionOptions>>()?.Value.HttpsPort is { } option) return option;
        var configuration = services.GetService<IConfiguration>();
        if (int.TryParse(configuration?["HTTPS_PORT"] ?? configuration?["ANCM_HTTPS_PORT"], out var configured)) return configured;
        var urls = services.GetService<IServer>()?.Features.Get<IServerAddressesFeature>()?.Addresses ?? [];
        var ports = urls.Select(BindingAddress.Parse).Where(address => address.Scheme == "https").Select(address => address.Port);
        return ports.Distinct().ToArray() is [var only] ? only : null;
    }
}
