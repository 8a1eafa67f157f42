using System.Security.Cryptography;
using System.Text;

namespace Gossip.Dashboard.Loopback;

/// <summary>
/// Any user of the machine can connect to a loopback port, so a browser must first trade a one-time code for a token. The page keeps the
/// token itself, because a cookie would also go to every other port of the machine. Thread-safe.
/// </summary>
sealed class Sessions(TimeProvider time)
{
    public static readonly TimeSpan CodeLifetime = TimeSpan.FromMinutes(15);

    readonly Lock gate = new();
    readonly string token = NewSecret();
    (string Text, DateTimeOffset Expiry)? code;

    /// <summary>It replaces the one before.</summary>
    public string NewCode()
    {
        var text = NewSecret();
        lock (gate) code = (text, time.GetUtcNow() + CodeLifetime);
        return text;
    }

    /// <summary>The token, or null if the code is wrong, used or expired.</summary>
    public string? Redeem(string offered)
    {
        lock (gate)
        {
            if (code is not var (text, expiry) || time.GetUtcNow() >= expiry || !Matches(offered, text)) return null;
            code = null;
            return token;
        }
    }

    public bool IsValid(string offered) => Matches(offered, token);

    static string NewSecret() => RandomNumberGenerator.GetHexString(32, lowercase: true);

    static bool Matches(string offered, string secret) =>
        CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(offered), Encoding.UTF8.GetBytes(secret));
}
