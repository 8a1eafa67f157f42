using System.Buffers.Binary;
using Gossip.Kubernetes.Security.Tokens;
using Microsoft.AspNetCore.Http;

namespace Gossip.Dashboard.Hosting;

/// <summary>
/// The links to one dashboard, and the session tokens that they are traded for. Both are signed with the cluster key, so they work on
/// every host behind a load balancer and across restarts.
/// </summary>
/// <param name="mount">See <see cref="MountOf"/>. It is part of the signing key, so nothing is valid at another.</param>
sealed class LoginLinks(Keyring keyring, string mount, TimeProvider time)
{
    const string Link = "links", Session = "sessions";

    static readonly TimeSpan LinkLifetime = TimeSpan.FromMinutes(15), SessionLifetime = TimeSpan.FromHours(12);

    /// <summary>Names a dashboard. It has no scheme, because a proxy may end TLS.</summary>
    public static string MountOf(HostString host, PathString path)
    {
        var authority = host.Port is 80 or 443 ? new HostString(host.Host) : host;
        return $"{authority.ToUriComponent()}{path.ToUriComponent().TrimEnd('/')}".ToLowerInvariant();
    }

    public string CreateCode() => Sign(Link, LinkLifetime);

    /// <summary>A session token, or null if the code is wrong or expired.</summary>
    public string? Redeem(string code) => IsValid(Link, code) ? Sign(Session, SessionLifetime) : null;

    public bool IsSession(string token) => IsValid(Session, token);

    string Sign(string purpose, TimeSpan lifetime)
    {
        var expiry = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(expiry, (time.GetUtcNow() + lifetime).ToUnixTimeSeconds());
        return SealOf(purpose).SignClaims(expiry);
    }

    bool IsValid(string purpose, string token) => SealOf(purpose).OpenClaims(token) is { } expiry
        && time.GetUtcNow().ToUnixTimeSeconds() < BinaryPrimitives.ReadInt64BigEndian(expiry);

    TokenSeal SealOf(string purpose) => TokenSeal.Of(keyring, $"gossip dashboard {purpose} at {mount}");
}
