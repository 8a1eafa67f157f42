using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Security.Access;
using Gossip.Kubernetes.Security.Tokens;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Security;

/// <summary>Who sends requests: by the token that they carry, else by the certificate of their connection, else nobody.</summary>
sealed class Identities(ApiSecurity security, ClusterAccess cluster)
{
    readonly ClientCertificates certificates = new(security, cluster.Clock);

    public ApiSecurity Security => security;
    public string? ExpiryWarningFor(Caller caller) => caller.Lifetime?.WarningAt(cluster.Clock.GetUtcNow());

    public BearerTokens Tokens { get; } = new(security, cluster);

    /// <summary>Who it is; else what is wrong with what the client showed.</summary>
    /// <exception cref="NodeAway">The node does not answer.</exception>
    public async ValueTask<(Caller? Who, string Wrong)> IdentifyAsync(HttpContext context)
    {
        if (BearerTokens.Of(context.Request) is { } token)
            return await Tokens.IdentifyAsync(token, AccountToken.Api, context.RequestAborted);
        if (context.Features.Get<ModuleRequest>() is { } request && LoginTokens.PasswordOf(context.Request) is { } password)
            return new LoginTokens(security, request.Module).Open(password, cluster.Clock.GetUtcNow())
                ?? await Tokens.IdentifyAsync(password, AccountToken.Api, context.RequestAborted);
        return (certificates.Identify(context, out var wrong) ?? (wrong.Length > 0 ? null : Caller.Anonymous), wrong);
    }
}
