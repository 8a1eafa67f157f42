using System.Text.RegularExpressions;
using Gossip.Ingress.Access;
using Gossip.Ingress.Acme;
using Gossip.Ingress.Proxying;
using Gossip.Ingress.Routing;
using Microsoft.AspNetCore.Http;
using Yarp.ReverseProxy.Forwarder;

namespace Gossip.Ingress;

/// <summary>Takes a request through the steps of the Ingress: routing, access rules, redirects, and on to a pod. Thread-safe.</summary>
sealed class RequestHandler : IDisposable
{
    readonly HttpMessageInvoker client = BackendClient.Create();
    readonly Forwarder forwarder;
    readonly Guard guard;

    public RequestHandler(IHttpForwarder yarp) =>
        (forwarder, guard) = (new Forwarder(yarp, client), new Guard(client, TimeProvider.System));

    /// <summary>The port at which this node serves HTTPS.</summary>
    public int TlsPort { get; set; } = 443;

    public async Task HandleAsync(Call call)
    {
        LocalReply? reply;
        try
        {
            reply = await RespondAsync(call);
        }
        catch (RegexMatchTimeoutException)
        {
            reply = new LocalReply(StatusCodes.Status503ServiceUnavailable, "a regular expression of this Ingress took too long");
        }
        if (reply is not null && !call.Context.RequestAborted.IsCancellationRequested) await reply.WriteAsync(call.Response);
    }

    public void Dispose()
    {
        guard.Dispose();
        client.Dispose();
    }

    /// <returns>Null if a pod has responded.</returns>
    async ValueTask<LocalReply?> RespondAsync(Call call)
    {
        var sites = call.Cluster.Sites;
        if (!call.Cluster.Backends.Guard.MayBeCalled(call.Caller, call.Context.Connection.LocalPort))
            return new LocalReply(StatusCodes.Status403Forbidden, "your pod's NetworkPolicies allow no egress to the Ingress");
        if (CertificateOrders.Answer(call.Host, call.Path, sites, call.Cluster.View) is { } proof) return new LocalReply(200, proof);
        if (sites.CanonicalHostOf(call.Host) is { } canonical)
            return Moved(call, call.Request.Scheme, call.Request.Host.Port is { } port ? new(canonical, port) : new(canonical));
        if (sites.Find(call.Host, call.Path) is not { } site)
            return new LocalReply(StatusCodes.Status404NotFound, "no Ingress rule matches this host and path");

        var (chosen, backend) = await Balancing.ChooseAsync(call, site);
        Site[] guarding = [.. sites.Guarding(call.Host, call.RawPath).Prepend(chosen).Prepend(site).DistinctBy(one => one.Ingress)];
        HeaderChanges.ApplyToResponse(site.Options.Headers, call);
        var preflight = site.Options.Cors is { } cors ? Cors.Apply(call, cors) : null;
        foreach (var one in guarding)
            if ((guard.CheckCaller(call, one) ?? Redirect(call, one)) is { } stopped) return stopped;
        if (preflight is not null) return preflight;
        if (call.Path == "/" && sites.AppRootOf(call.Host) is { } root)
            return LocalReply.Redirect(StatusCodes.Status302Found, root + call.Query);
        foreach (var one in guarding)
            if (await guard.AuthenticateAsync(call, one) is { } denied) return denied;

        return Rewriter.TargetOf(call, site) switch
        {
            null => new LocalReply(StatusCodes.Status400BadRequest, "the path leads out of this Ingress's rewrite-target"),
            ['/', ..] target => await forwarder.SendAsync(call, site with { Service = chosen.Service }, backend, target),
            var url => LocalReply.Redirect(StatusCodes.Status302Found, url),
        };
    }

    LocalReply? Redirect(Call call, Site site)
    {
        if (!call.Request.IsHttps && RequiresTls(call, site))
        {
            // A caller that names no port came through port 80. If that is forwarded to another port, so is 443.
            var isForwarded = call.Request.Host.Port is null && call.Context.Connection.LocalPort != 80;
            return Moved(call, "https", isForwarded || TlsPort == 443 ? new(call.Host) : new(call.Host, TlsPort));
        }
        return site.Options.Redirect is { } rule ? LocalReply.Redirect(rule.Code, call.Expand(rule.To)) : null;
    }

    /// <summary>Neither the certificate nor this node's HTTPS port needs to exist yet: a password must not travel in plain text.</summary>
    static bool RequiresTls(Call call, Site site)
    {
        var (access, sites) = (site.Options.Access, call.Cluster.Sites);
        var hasCertificate = sites.SecretOf(call.Host) is not null;
        if (access.RequiresTls(hasCertificate)) return true;
        // A canary follows the Ingress whose requests it shares.
        var followsOther = site.Options.Canary is not null && !access.Authenticates;
        if (access.AllowsPlainHttp || followsOther || sites.ServesPlainHttp(call.Host, site, call.Cluster.View)) return false;
        var hasTls = sites.HasTls(call.Host, site);
        // A host that spec.tls leaves out is no reason to ask for a password in plain text.
        return access.Authenticates ? hasTls || hasCertificate || site.TlsHosts.Length > 0 : hasTls && !IsAcmeChallenge(call.RawPath);
    }

    /// <summary>Another ACME client, such as cert-manager, serves these before the host has a certificate.</summary>
    static bool IsAcmeChallenge(string rawPath) =>
        rawPath.Split('/') is ["", ".well-known", "acme-challenge", var token]
        && token.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_');

    static LocalReply Moved(Call call, string scheme, HostString host) =>
        LocalReply.Redirect(StatusCodes.Status308PermanentRedirect, $"{scheme}://{host.ToUriComponent()}{call.RawPath}{call.Query}");
}
