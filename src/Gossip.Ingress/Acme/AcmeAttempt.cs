using System.Text.Json.Nodes;
using Gossip.Core.View;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Ingress.Acme;

/// <summary>
/// When a certificate may be ordered again. It is stored as a strong object, so that all nodes back off together and a restart forgets
/// nothing. The waits fit Let's Encrypt's limits: five failures an hour for a name, and one a day in the long run.
/// </summary>
/// <param name="Failures">In a row. An order counts from its start, in case its node dies.</param>
sealed record AcmeAttempt(int Failures, DateTimeOffset NotBefore)
{
    public const string Kind = "AcmeAttempt";

    const int MaxErrorLength = 1000;

    public static readonly AcmeAttempt None = new(0, DateTimeOffset.UnixEpoch);

    static readonly TimeSpan FirstWait = TimeSpan.FromMinutes(15), MaxWait = TimeSpan.FromDays(1);

    /// <summary>Let's Encrypt's longest limit refills in a week. A longer <c>Retry-After</c> is taken for a mistake.</summary>
    static readonly TimeSpan MaxRetryAfter = TimeSpan.FromDays(8);

    /// <summary>The name of the Secret that the certificate is for.</summary>
    public string Secret { get; init; } = "";

    /// <summary>Why the last order failed; empty while one runs.</summary>
    public string Error { get; init; } = "";

    public static AcmeAttempt Read(ObjectView stored)
    {
        var json = ManifestMapper.ToJson(stored);
        return new((int)(json["failures"].AsInteger() ?? 0), DateTimeOffset.FromUnixTimeSeconds(json["notBefore"].AsInteger() ?? 0))
        {
            Secret = json["secret"].AsText(),
            Error = json["error"].AsText(),
        };
    }

    public AcmeAttempt Started(DateTimeOffset now)
    {
        var wait = FirstWait * (1 << Math.Min(Failures, 16));
        return new(Failures + 1, now + (wait < MaxWait ? wait : MaxWait));
    }

    /// <summary>The short wait lets the new Secret reach the other nodes.</summary>
    public static AcmeAttempt Succeeded(DateTimeOffset now) => new(0, now + FirstWait);

    public AcmeAttempt Delayed(TimeSpan retryAfter, DateTimeOffset now) =>
        now + (retryAfter < MaxRetryAfter ? retryAfter : MaxRetryAfter) is var until && until > NotBefore
            ? this with { NotBefore = until }
            : this;

    /// <summary>Nobody has used it for so long that its certificate was issued or is not wanted.</summary>
    public bool IsStale(DateTimeOffset now) => now > NotBefore + MaxWait;

    public JsonObject ToJson() => new()
    {
        ["failures"] = Failures,
        ["notBefore"] = NotBefore.ToUnixTimeSeconds() + 1,
        ["secret"] = Secret,
        ["error"] = Names.Shorten(Error, MaxErrorLength),
    };
}
