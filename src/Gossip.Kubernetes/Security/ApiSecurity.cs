using Gossip.Kubernetes.Security.Tokens;

namespace Gossip.Kubernetes.Security;

/// <summary>What makes an API one with TLS and users. All of it follows from the cluster's key. Thread-safe.</summary>
/// <param name="keyring">The keys that the node uses now.</param>
sealed class ApiSecurity(Func<Keyring> keyring)
{
    ClusterCredentials? latest;

    /// <summary>The keys that the node uses now.</summary>
    public Keyring Keyring => keyring();

    /// <summary>Has the node use another ring, also after its next start; null when it could not write it down.</summary>
    public Func<Keyring, Task>? Change { get; init; }

    /// <summary>Those of the keys as they are now; the same object while they are the same.</summary>
    public Authorities Authorities => Now.Authorities;

    /// <summary>Signs and opens tokens of service accounts; the same object while the keys are the same.</summary>
    public TokenSeal Seal => Now.Seal;

    /// <summary>Null when there are none.</summary>
    public StaticTokens? StaticTokens { get; init; }

    /// <summary>The same object while the keys are the same.</summary>
    public ClusterCredentials Now
    {
        get
        {
            var (now, known) = (keyring(), latest);
            if (known is not null && ReferenceEquals(known.Keyring, now)) return known;
            return latest = new ClusterCredentials(now);
        }
    }
}
