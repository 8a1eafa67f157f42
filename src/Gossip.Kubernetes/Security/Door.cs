using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Security.Access;
using Gossip.Kubernetes.Security.Limits;
using Gossip.Kubernetes.Security.Tokens;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Security;

/// <summary>
/// What every request passes before anything else looks at it: is it none that a web page sent, who sent it (401), may they (403), and do
/// they leave something to others (429).
/// </summary>
/// <param name="guard">Refuses what a web page can send.</param>
/// <param name="identities">Null for an API without users, on loopback: then everybody may do everything.</param>
/// <param name="audit">Null when nobody asked for one.</param>
sealed class Door(RequestGuard guard, Identities? identities, Authorizer authorizer, Connections connections, AuditLog? audit)
{
    /// <summary>Of one caller at once: informers of a whole cluster, and half of what there is left to others.</summary>
    const int Requests = 1088;

    const string HowToBeKnown = "authentication is required: 'gossip kubeconfig --help' shows how to get a certificate";

    readonly Shares shares = new(Requests, lists: 2 * Environment.ProcessorCount);

    /// <summary>For TokenReviews, which an API without users answers too. Null if the keys are not known.</summary>
    public BearerTokens? Tokens { get; init; }

    /// <summary>Null for an API without users, which cannot tell who may rotate keys.</summary>
    public ApiTunnel? Tunnel { get; init; }

    /// <summary>
    /// The answer to a request that goes no further: one that is refused, or that asks about the door itself. Null for all others, and then
    /// the context's <see cref="Caller"/> feature says who sent it.
    /// </summary>
    public async ValueTask<ApiAnswer?> AnswerAsync(HttpContext context)
    {
        if (context.Features.Get<HostedCaller>() is { } hosted) return Enter(context, hosted.Caller);
        if (context.Features.Get<DelegatedCaller>() is { } delegated) return await EnterForAsync(context, delegated.Caller);
        var hasRoom = connections.TryBegin(context);
        var takesAnyType = context.Features.Get<ModuleRequest>() is not null;
        var refused = guard.Refuse(context, takesAnyType);
        if (refused is not null && hasRoom && await IsAuthenticatedAsync(context))
            refused = guard.Refuse(context, takesAnyType, isAuthenticated: true);
        if (refused is not null) return refused;
        var request = context.Request;
        if (IsPublic(request.Path)) return Enter(context, Caller.Anonymous);
        if (!hasRoom) return TooMany(context, "this node has reached its limit of concurrent requests");
        // Whoever routes it might take two slashes for one, and then look at other objects than the door did.
        if (request.Path.Value!.Contains("//", StringComparison.Ordinal)) return Statuses.NotFoundPath(request.Path);
        var (caller, wrong) = identities is null ? (Caller.Unsecured, "") : await identities.IdentifyAsync(context);
        audit?.Follow(context, caller ?? Caller.Anonymous);
        if (caller is null) return Statuses.Unauthorized(wrong);
        if (identities?.ExpiryWarningFor(caller) is { } warning) AnswerWriter.Warn(context.Response, warning);
        if (caller.IsMaster && !Impersonation.IsAsked(request) && !AccessReviews.IsOne(request))
        {
            Enter(context, caller);
            if (Tunnel is not null && request.Path.Value is ApiTunnel.Path) return await Tunnel.ServeAsync(context);
            return ClusterKeys.IsAsked(request)
                ? await ClusterKeys.AnswerAsync(context, identities?.Security)
                : await ShareAsync(context, caller);
        }
        var table = await authorizer.LookAsync(context.RequestAborted);
        (caller, refused) = Impersonation.Apply(request, caller, table);
        refused ??= Refuse(request, caller, table);
        if (refused is not null) return refused;
        Enter(context, caller);
        return await ShareAsync(context, caller)
            ?? (AccessReviews.IsOne(request) ? await AccessReviews.AnswerAsync(context, caller, table, Tokens) : null);
    }

    async ValueTask<ApiAnswer?> EnterForAsync(HttpContext context, Caller caller)
    {
        audit?.Follow(context, caller);
        var refused = caller.IsMaster ? null : Refuse(context.Request, caller, await authorizer.LookAsync(context.RequestAborted));
        return refused ?? Enter(context, caller);
    }

    async ValueTask<bool> IsAuthenticatedAsync(HttpContext context)
    {
        if (identities is null) return false;
        var (caller, _) = await identities.IdentifyAsync(context);
        if (caller is null) audit?.Follow(context, Caller.Anonymous); // Wrong credentials are logged, whatever the Host.
        return caller is { IsAnonymous: false };
    }

    ApiAnswer? Enter(HttpContext context, Caller caller)
    {
        context.Features.Set(caller);
        if (identities is not null) context.Features.Set(identities.Security);
        return null;
    }

    static ApiAnswer? Refuse(HttpRequest request, Caller caller, AccessTable table)
    {
        var asked = AccessRequest.Of(request);
        return table.Allows(caller, asked) || KubeletPaths.Allow(request, caller, table) ? null
            : caller.IsAnonymous ? Statuses.Unauthorized(HowToBeKnown)
            : AccessAnswers.Forbidden(caller, asked);
    }

    async ValueTask<ApiAnswer?> ShareAsync(HttpContext context, Caller caller) =>
        await shares.TryTakeAsync(context, caller, AccessRequest.Of(context.Request).Verb is "list")
            ? null
            : TooMany(context, $"User \"{caller.Name}\" has {Requests} requests in progress at this node: close some, or use another node");

    static ApiAnswer TooMany(HttpContext context, string why)
    {
        context.Response.Headers.RetryAfter = "1";
        return Statuses.TooMany(why);
    }

    /// <summary>What tells nothing of the cluster, and is asked by those who have no name in it.</summary>
    static bool IsPublic(PathString path) => path.Value is "/healthz" or "/livez" or "/readyz" or "/version";
}
