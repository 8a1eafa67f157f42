using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Security.Tokens;

/// <summary>
/// Who a client is by the token that it sends. That of a service account counts while it has not expired, its account is there, and so
/// is the pod that it is bound to. Thread-safe.
/// </summary>
sealed class BearerTokens(ApiSecurity security, ClusterAccess cluster)
{
    const string Scheme = "Bearer ", ExtraPrefix = "authentication.kubernetes.io/";

    /// <summary>So long after its account or pod has gone, a token may still count: it is not looked up for each request.</summary>
    static readonly TimeSpan Trust = TimeSpan.FromSeconds(5);

    const int KnownMax = 4096;

    readonly ConcurrentDictionary<string, Known> known = new(StringComparer.Ordinal);

    sealed record Known(TokenSeal By, DateTimeOffset Until, Caller Who);

    /// <summary>What the request sends; null when it sends none.</summary>
    public static string? Of(HttpRequest request) =>
        request.Headers.Authorization.ToString() is { Length: > 0 } sent && sent.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase)
            ? sent[Scheme.Length..].Trim()
            : null;

    /// <summary>Whose token it is; else what is wrong with it.</summary>
    /// <exception cref="NodeAway">The node does not answer.</exception>
    public async Task<(Caller? Who, string Wrong)> IdentifyAsync(string token, string audience, CancellationToken ct)
    {
        if (security.StaticTokens?.Find(token) is { } fixedly)
            return audience == AccountToken.Api ? (fixedly, "") : (null, $"the token is not accepted: it is not for {audience}");
        var (by, now) = (security.Seal, cluster.Clock.GetUtcNow());
        if (known.TryGetValue(token, out var seen) && ReferenceEquals(seen.By, by) && now < seen.Until && audience == AccountToken.Api)
            return (seen.Who, "");
        if (by.Open(token) is not { } read) return (null, "the token is not accepted: it was not signed by this cluster");
        if (now > read.Expires) return (null, $"the token is not accepted: it expired at {read.Expires:u}. {LoginLifetime.TokenRemedy}");
        if (now < read.IssuedAt - Authorities.Skew) return (null, $"the token is not accepted: it is not valid before {read.IssuedAt:u}");
        if (!read.IsFor(audience))
            return (null, $"the token is not accepted: it is for {string.Join(", ", read.Audiences)}, not for {audience}");
        if (await WhyGoneAsync(read, ct) is { } why) return (null, $"the token is not accepted: {why}");
        var name = Caller.ServiceAccountName(read.Namespace, read.Account);
        var who = Caller.Known(name, Caller.GroupsOfServiceAccount(name)) with { Uid = read.AccountUid };
        if (read.Secret.Length == 0) who = With(who, "credential-id", $"JTI={IdOf(token)}");
        if (read.Pod.Length > 0) who = WithPod(who, read, await cluster.LookAsync(ct));
        else who = who with { Lifetime = new LoginLifetime(read.IssuedAt, read.Expires, LoginLifetime.TokenRemedy) };
        if (audience != AccountToken.Api) return (who, "");
        if (known.Count >= KnownMax) known.Clear();
        known[token] = new Known(by, now + Trust < read.Expires ? now + Trust : read.Expires, who);
        return (who, "");
    }

    static Caller With(Caller who, string key, string value) => who with { Extra = who.Extra.Add(ExtraPrefix + key, value) };

    /// <summary>Tells tokens apart in policies and logs, and reveals nothing of them.</summary>
    static Guid IdOf(string token) => new(SHA256.HashData(Encoding.UTF8.GetBytes(token)).AsSpan(0, 16));

    /// <summary>A pod that moves gets another uid, so a token has one node for as long as it counts.</summary>
    static Caller WithPod(Caller who, AccountToken token, ClusterIndex cluster)
    {
        who = With(With(who, "pod-name", token.Pod), "pod-uid", token.PodUid);
        if (PodOf(token, cluster) is not { NodeName: { Length: > 0 } name }) return who;
        who = With(who, "node-name", name);
        var node = NodeKind.Instance.Find(NodeKind.Instance.Name("", name), cluster)?.Render();
        return node.Below("metadata", "uid").AsText() is { Length: > 0 } uid ? With(who, "node-uid", uid) : who;
    }

    /// <summary>A run that shares its name with another may be listed under a third.</summary>
    static PodView? PodOf(AccountToken token, ClusterIndex cluster) => cluster.View.PodIndex.RunsNamed(token.Namespace, token.Pod)
        .SelectMany(pod => pod.OtherPods.Prepend(pod)).FirstOrDefault(pod => pod.Uid == token.PodUid);

    /// <summary>The token may be for objects that were created through another node a moment ago.</summary>
    async Task<string?> WhyGoneAsync(AccountToken token, CancellationToken ct)
    {
        if (WhyGone(token, await cluster.LookAsync(ct)) is null) return null;
        await cluster.RefreshAsync(NamespaceKind.Instance.Name("", token.Namespace), ct);
        if (token.Secret.Length > 0) await cluster.RefreshAsync(SecretKind.Instance.Name(token.Namespace, token.Secret), ct);
        if (token.Pod.Length > 0) await cluster.RefreshAsync(PodKind.Instance.Name(token.Namespace, token.Pod), ct);
        return WhyGone(token, await cluster.RefreshAsync(ServiceAccountKind.Instance.Name(token.Namespace, token.Account), ct));
    }

    static string? WhyGone(AccountToken token, ClusterIndex cluster)
    {
        if (!ServiceAccountKind.IsThere(token.Namespace, token.Account, cluster) || !cluster.HasNamespace(token.Namespace))
            return $"there is no service account {token.Namespace}/{token.Account}";
        var account = cluster.Find(ServiceAccountKind.Instance.Name(token.Namespace, token.Account));
        if (token.AccountUid.Length > 0 && account?.ShownUid != token.AccountUid)
            return $"the service account {token.Namespace}/{token.Account} was deleted and recreated";
        var secret = token.Secret.Length > 0 ? cluster.Find(SecretKind.Instance.Name(token.Namespace, token.Secret)) : null;
        if (token.Secret.Length > 0 && (secret is not { Deleting: false } || secret.Uid != Core.Primitives.Uid.TryParse(token.SecretUid)))
            return $"its Secret {token.Secret} was deleted";
        return token.Pod.Length == 0 || PodOf(token, cluster) is not null ? null : $"its pod {token.Pod} is gone";
    }
}
