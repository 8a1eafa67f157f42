using Gossip.Ingress.Routing;
using Microsoft.AspNetCore.Http;

namespace Gossip.Ingress.Access;

/// <summary>Applies an Ingress's source ranges, rate limits and authentication to a request. Thread-safe.</summary>
sealed class Guard(HttpMessageInvoker client, TimeProvider clock) : IDisposable
{
    static readonly LocalReply Forbidden = new(StatusCodes.Status403Forbidden, "this Ingress does not allow your address");

    readonly BasicAuth basic = new();
    readonly ExternalAuth external = new(client);
    readonly RateLimits limits = new(clock);

    /// <summary>What is decided without a look at the request's credentials.</summary>
    /// <returns>Null if the request may go on.</returns>
    public LocalReply? CheckCaller(Call call, Site site)
    {
        var access = site.Options.Access;
        if (site.Options.Problem is { } problem)
            return new LocalReply(StatusCodes.Status503ServiceUnavailable, $"this Ingress is not served, because {problem}");
        if (access.Denies(call.Caller) || !access.Allows(call.Caller) && !(access.IsAnyEnough && access.Authenticates)) return Forbidden;
        if (access.PassesTlsThrough && call.Request.IsHttps)
            return new LocalReply(StatusCodes.Status421MisdirectedRequest, "this host has ssl-passthrough: connect with its name");
        if (access.Limits is not { } rule || call.Caller is not { } caller || rule.Exempt.Any(range => range.Contains(caller))) return null;
        if (limits.TryEnter(site.Ingress, caller, rule) is not { } entry)
            return new LocalReply(StatusCodes.Status503ServiceUnavailable, "your address has exceeded this Ingress's rate limit");
        call.Response.RegisterForDispose(entry);
        return null;
    }

    /// <returns>Null if the request may go on.</returns>
    public async ValueTask<LocalReply?> AuthenticateAsync(Call call, Site site)
    {
        var access = site.Options.Access;
        if (access.Certificate is { } trusted && ClientCertificates.Check(call, site.Service.Namespace, trusted) is { } untrusted)
            return untrusted;
        var isAdmitted = access is { IsAnyEnough: true, HasAllowList: true } && access.Allows(call.Caller);
        LocalReply? denied = null;
        if (!isAdmitted && access.Basic is { } users)
        {
            denied = await basic.CheckAsync(call, site.Service.Namespace, users);
            isAdmitted = access.IsAnyEnough && denied is null;
        }
        if (access.External is not { } service || denied is not null && !access.IsAnyEnough) return denied;
        var verdict = isAdmitted ? null : await external.CheckAsync(call, service);
        ExternalAuth.RemoveClaims(call, service, wasVerified: !isAdmitted);
        return verdict is null ? null : denied ?? verdict;
    }

    public void Dispose() => basic.Dispose();
}
