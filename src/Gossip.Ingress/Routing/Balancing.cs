using System.Globalization;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Ingresses;
using Gossip.Node.Calls;

namespace Gossip.Ingress.Routing;

/// <summary>Chooses between a backend and its canary, and among a backend's servers.</summary>
static class Balancing
{
    /// <summary>The site's backend, or its canary's.</summary>
    public static async ValueTask<(Site Site, Backend Backend)> ChooseAsync(Call call, Site site)
    {
        var (backends, cancel) = (call.Cluster.Backends, call.Context.RequestAborted);
        var main = await backends.OfAsync(site.Service, cancel);
        if (site.Canary is { Options: { Problem: null, Canary: { } rule } } canary
            && await backends.OfAsync(canary.Service, cancel) is { CanServe: true } other)
        {
            var kept = KeptServer(call, site.Options.Proxy.Cookie);
            var wanted = IsAskedFor(call, rule)
                ?? (other.Servers.Any(server => server.Key == kept)
                    || !main.Servers.Any(server => server.Key == kept) && Random.Shared.Next(rule.Total) < rule.Weight);
            if (wanted) return (canary, other);
        }
        if (main.CanServe || site.Options.Proxy.DefaultBackend is not { Length: > 0 } spare) return (site, main);
        return (site, await backends.OfAsync(new ServiceRef(site.Service.Namespace, spare), cancel));
    }

    /// <summary><c>upstream-hash-by</c> uses a rendezvous hash, which moves few keys on scaling.</summary>
    public static Affinity AffinityOf(Call call, ProxyRules rules)
    {
        if (rules is { HashBy: { } text, Cookie: null } && StableHash.Of(call.Expand(text)) is var key)
            return new(Choose: servers => Destination.Nearest(servers).MinBy(server => StableHash.Mix(key, server.Key)));
        return KeptServer(call, rules.Cookie) is { } kept ? new(Choose: all => all.FirstOrDefault(one => one.Key == kept)) : default;
    }

    /// <summary>The <c>Set-Cookie</c> value that keeps a client at a server; null if it needs none.</summary>
    public static string? CookieFor(Call call, Site site, Destination server)
    {
        if (site.Options.Proxy.Cookie is not { } cookie || KeptServer(call, cookie) == server.Key) return null;
        var path = cookie.Path ?? (site.Pattern is null ? RequestPath.Escape(site.Path).Split(';')[0] : "/");
        var expires = cookie.ExpiresAfter is { } seconds ? $"; Expires={DateTimeOffset.UtcNow.AddSeconds(seconds):r}" : "";
        var secure = cookie.IsSecure || call.Request.IsHttps ? "; Secure" : "";
        return $"{cookie.Name}={server.Key:x16}; Path={path}{expires}{cookie.Attributes}{secure}; HttpOnly";
    }

    static ulong? KeptServer(Call call, CookieRule? cookie) => cookie is not null
        && ulong.TryParse(call.Request.Cookies[cookie.Name], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var key)
            ? key
            : null;

    /// <summary>Null if neither header nor cookie decides.</summary>
    static bool? IsAskedFor(Call call, CanaryRule rule)
    {
        static bool? Said(string? value) => value switch { "always" => true, "never" => false, _ => null };
        var header = rule.Header.Length > 0 ? call.Request.Headers[rule.Header].FirstOrDefault() : null;
        var byHeader = header is null ? null
            : rule.Value.Length > 0 ? (header == rule.Value ? true : null)
            : rule.Pattern is not null ? (rule.Pattern.IsMatch(header) ? true : null)
            : Said(header);
        return byHeader ?? (rule.Cookie.Length > 0 ? Said(call.Request.Cookies[rule.Cookie]) : null);
    }
}
