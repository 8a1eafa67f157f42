using System.Buffers.Binary;
using Gossip.Kubernetes.Security.Tokens;
using Gossip.Node;
using Microsoft.Extensions.Logging;

namespace Gossip.Dashboard.Hosting;

/// <summary>
/// Logs links that are traded for session tokens. Both are signed with the cluster key, so they work on every host behind a load balancer
/// and across restarts. Thread-safe.
/// </summary>
sealed partial class LoginLinks(GossipNode node, TimeProvider time, ILogger logger)
{
    const string Link = "gossip dashboard links", Session = "gossip dashboard sessions";

    static readonly TimeSpan LinkLifetime = TimeSpan.FromMinutes(15), SessionLifetime = TimeSpan.FromHours(12);

    /// <summary>Anyone can ask for a link, so this bounds what strangers can write to the log.</summary>
    static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(1);

    readonly Lock gate = new();
    long? loggedAt;

    /// <param name="page">Must not come from a request, whose Host header could send the link's reader to another site.</param>
    public void Log(string page, LogLevel level)
    {
        lock (gate)
        {
            if (!logger.IsEnabled(level) || (loggedAt is { } last && time.GetElapsedTime(last) < LogInterval)) return;
            loggedAt = time.GetTimestamp();
        }
        var link = $"{page}#login={Sign(Link, LinkLifetime)}";
        LogLink(logger, level, link);
    }

    /// <summary>A session token, or null if the code is wrong or expired.</summary>
    public string? Redeem(string code) => IsValid(Link, code) ? Sign(Session, SessionLifetime) : null;

    public bool IsSession(string token) => IsValid(Session, token);

    string Sign(string purpose, TimeSpan lifetime)
    {
        var expiry = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(expiry, (time.GetUtcNow() + lifetime).ToUnixTimeSeconds());
        return TokenSeal.Of(node.Keyring, purpose).SignClaims(expiry);
    }

    bool IsValid(string purpose, string token) => TokenSeal.Of(node.Keyring, purpose).OpenClaims(token) is { } expiry
        && time.GetUtcNow().ToUnixTimeSeconds() < BinaryPrimitives.ReadInt64BigEndian(expiry);

    [LoggerMessage(Message = "Log in to the Gossip dashboard within 15 minutes (behind a proxy, use its address): {Link}")]
    static partial void LogLink(ILogger logger, LogLevel level, string link);
}
