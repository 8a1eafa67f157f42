using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Gossip.Kubernetes.Security;

/// <summary>
/// The authorities of a cluster's ring of keys: the primary key's signs, each key's is believed. While a key is rotated, clients of the
/// old and of the new one are served alike.
/// </summary>
sealed class Authorities
{
    /// <summary>A client whose clock is behind must not find a fresh certificate to be of the future.</summary>
    public static readonly TimeSpan Skew = TimeSpan.FromHours(1);

    readonly CertificateAuthority[] all;

    public Authorities(Keyring keyring, string purpose = "gossip api authority")
    {
        Keyring = keyring;
        all = [.. keyring.Derive(purpose, CertificateAuthority.SeedLength).Select(seed => new CertificateAuthority(seed))];
        Certificates = [.. all.Select(one => one.Certificate)];
        Vouched = [.. all.Skip(1).Select(older => older.Vouch(Primary))];
    }

    /// <summary>From which they follow.</summary>
    public Keyring Keyring { get; }

    /// <summary>The one that signs.</summary>
    public CertificateAuthority Primary => all[0];

    /// <summary>What a client that trusts this cluster trusts.</summary>
    public X509Certificate2Collection Certificates { get; }

    /// <summary>The primary, certified by each other: servers send these along for clients that know only an older key.</summary>
    public X509Certificate2Collection Vouched { get; }

    /// <summary>Whether a client's certificate is of this cluster, and holds now.</summary>
    /// <param name="why">Else what is wrong with it.</param>
    public bool IsOurs(X509Certificate2 client, DateTimeOffset now, out string why)
    {
        using var chain = new X509Chain { ChainPolicy = Policy() };
        chain.ChainPolicy.VerificationTime = now.UtcDateTime;
        chain.ChainPolicy.ApplicationPolicy.Add(new Oid("1.3.6.1.5.5.7.3.2"));
        var isOurs = chain.Build(client);
        why = isOurs ? "" : string.Join("; ", chain.ChainStatus.Select(Describe).Distinct());
        return isOurs;

        // Each system has its own words for this, and Windows translates them.
        string Describe(X509ChainStatus status) => status.Status == X509ChainStatusFlags.NotTimeValid && client.NotAfter < now
            ? "certificate has expired"
            : status.StatusInformation.Trim();
    }

    /// <summary>Trusts this cluster alone, and asks nobody on the network.</summary>
    public X509ChainPolicy Policy()
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(Certificates);
        return policy;
    }
}
