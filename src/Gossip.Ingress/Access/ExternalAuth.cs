using Gossip.Ingress.Proxying;
using Gossip.Ingress.Routing;
using Gossip.Kubernetes.Ingresses;
using Gossip.Node.Traffic;
using Microsoft.AspNetCore.Http;

namespace Gossip.Ingress.Access;

/// <summary>
/// Asks the service at <c>auth-url</c> about each request, with its headers and without its body. 2xx lets it pass, 401 and 403 go to the
/// caller, and anything else is an error.
/// </summary>
sealed class ExternalAuth(HttpMessageInvoker client)
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    /// <summary>Those of the connection and the body, and those that the service trusts to describe the request.</summary>
    static readonly HashSet<string> NotCopied = new(StringComparer.OrdinalIgnoreCase)
    {
        "Host", "Connection", "Keep-Alive", "Upgrade", "TE", "Transfer-Encoding", "Expect", "X-Original-URL", "X-Original-URI",
        "X-Original-Method", "X-Forwarded-Uri", "X-Forwarded-Method", "X-Auth-Request-Redirect", "X-Sent-From",
    };

    static readonly LocalReply Failed = new(StatusCodes.Status500InternalServerError, "the auth-url of this Ingress gave no verdict");

    /// <returns>Null if the caller may pass. The request then has the headers that the service gave it.</returns>
    public async Task<LocalReply?> CheckAsync(Call call, ExternalAuthRule rule)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(call.Context.RequestAborted);
        timeout.CancelAfter(Timeout);
        using var response = await TrySendAsync(call, rule, timeout.Token);
        if (response is null) return Failed;
        string[] Values(string name) => response.Headers.NonValidated.TryGetValues(name, out var values) ? [.. values] : [];
        if (response.IsSuccessStatusCode || rule.AlwaysSetsCookie)
            foreach (var cookie in Values("Set-Cookie")) call.Response.Headers.Append("Set-Cookie", cookie);
        if (response.IsSuccessStatusCode)
        {
            foreach (var name in rule.Headers)
                if (Values(name) is [_, ..] values) call.Request.Headers[name] = values;
                else call.Request.Headers.Remove(name);
            return null;
        }
        return (int)response.StatusCode switch
        {
            StatusCodes.Status401Unauthorized when rule.SignIn is not null =>
                LocalReply.Redirect(StatusCodes.Status302Found, SignIn(call, rule)),
            StatusCodes.Status401Unauthorized => new LocalReply(StatusCodes.Status401Unauthorized, "this Ingress needs authentication")
            {
                Headers = [.. Values("WWW-Authenticate").Select(value => ("WWW-Authenticate", value))],
            },
            StatusCodes.Status403Forbidden => new LocalReply(StatusCodes.Status403Forbidden, "this Ingress does not allow your request"),
            _ => Failed,
        };
    }

    /// <summary>Removes what a caller claims in the headers that the pod trusts to come from the service.</summary>
    /// <param name="wasVerified">The service has set them, so only other spellings of their names are the caller's.</param>
    public static void RemoveClaims(Call call, ExternalAuthRule rule, bool wasVerified)
    {
        bool Is(string name, string trusted) => name.Replace('_', '-').Equals(trusted.Replace('_', '-'), StringComparison.OrdinalIgnoreCase)
            && !(wasVerified && name.Equals(trusted, StringComparison.OrdinalIgnoreCase));
        foreach (var name in call.Request.Headers.Keys.Where(name => rule.Headers.Any(trusted => Is(name, trusted))).ToArray())
            call.Request.Headers.Remove(name);
    }

    static string SignIn(Call call, ExternalAuthRule rule)
    {
        var url = call.Expand(rule.SignIn!);
        return rule.SignIn!.Text.Split('?', '&').Any(part => part.StartsWith($"{rule.ReturnParameter}=", StringComparison.Ordinal))
            ? url
            : $"{url}{(url.Contains('?') ? '&' : '?')}{rule.ReturnParameter}={Uri.EscapeDataString(call.Url)}";
    }

    async Task<HttpResponseMessage?> TrySendAsync(Call call, ExternalAuthRule rule, CancellationToken cancel)
    {
        if (!Uri.TryCreate(call.Expand(rule.Url), BackendClient.Verbatim, out var url) || !url.IsAbsoluteUri) return null;
        var target = url.PathAndQuery.StartsWith('/') ? url.PathAndQuery : $"/{url.PathAndQuery}";
        try
        {
            var (scheme, backend) = await FindAsync(call, rule, url, cancel);
            using var attempts = call.Cluster.BeginCall(rule.Url.Text, backend, ServiceLoad.OneRequest);
            while (await attempts.NextAsync(cancel) is { } server)
            {
                using var request = RequestFor(call, rule, new($"{scheme}://{server.At}{target}", BackendClient.Verbatim), url.Authority);
                try
                {
                    return await client.SendAsync(request, cancel);
                }
                catch (HttpRequestException failed) when (BackendClient.IsUnsent(failed))
                {
                    attempts.OnFailed(failed);
                }
            }
        }
        catch (Exception failed) when (failed is HttpRequestException or OperationCanceledException)
        {
            // No verdict.
        }
        return null;
    }

    /// <summary>
    /// A URL such as <c>https://$host/oauth2/auth</c> has the host that the caller named. It is looked up among the Ingresses and never in
    /// DNS, or callers could choose their own judge. Nor may it lead back to a path that needs authentication.
    /// </summary>
    static async ValueTask<(string Scheme, Backend Backend)> FindAsync(Call call, ExternalAuthRule rule, Uri url, CancellationToken cancel)
    {
        var (sites, backends, _) = call.Cluster;
        var authority = rule.Url.Text.Split("://", 2)[^1].Split('/', '?')[0];
        var isFixed = url.Authority.Equals(authority, StringComparison.OrdinalIgnoreCase)
            || $"{url.Host}:{url.Port}".Equals(authority, StringComparison.OrdinalIgnoreCase);
        if (isFixed) return (url.Scheme, await backends.OfAsync(url.IdnHost, url.Port, cancel));
        if (url.IdnHost != call.Host || sites.Find(call.Host, RequestPath.Normalize(url.AbsolutePath)) is not
            { Options: { Problem: null, Access.Authenticates: false, Rewrite: null, Redirect: null } } site) return ("", Backend.None(""));
        var backend = await backends.OfAsync(site.Service, cancel);
        return (Forwarder.SchemeOf(site, backend), backend);
    }

    static HttpRequestMessage RequestFor(Call call, ExternalAuthRule rule, Uri url, string host)
    {
        var request = new HttpRequestMessage(HttpMethod.Parse(rule.Method), url);
        foreach (var (name, values) in call.Request.Headers)
            if (!NotCopied.Contains(name.Replace('_', '-')) && !CallerHeaders.IsReserved(name))
                request.Headers.TryAddWithoutValidation(name, string.Join(name is "Cookie" or "cookie" ? "; " : ", ", values.ToArray()));
        CallerHeaders.Add(call, request);
        var uri = call.RawPath + call.Query;
        request.Headers.TryAddWithoutValidation("X-Original-URL", call.Url);
        request.Headers.TryAddWithoutValidation("X-Original-URI", uri);
        request.Headers.TryAddWithoutValidation("X-Original-Method", call.Request.Method);
        request.Headers.TryAddWithoutValidation("X-Auth-Request-Redirect", rule.Redirect is { } own ? call.Expand(own) : uri);
        request.Headers.TryAddWithoutValidation("Host", host);
        HeaderChanges.Apply(rule.Changes, call, request);
        return request;
    }
}
