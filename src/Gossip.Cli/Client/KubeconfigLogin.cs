using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;

namespace Gossip.Cli.Client;

/// <summary>A context of a kubeconfig, with its cluster and user.</summary>
sealed record KubeconfigLogin(string File, string Name, bool IsCurrent, Uri Server, string ClusterName, string UserName)
{
    public JsonNode? Cluster { get; init; }

    public JsonNode? User { get; init; }

    /// <summary>The CAs that it trusts. Empty for those of the system, or if they cannot be read.</summary>
    public X509Certificate2Collection Roots
    {
        get
        {
            try
            {
                return KubeconfigAccess.Read(File, Cluster, user: null).Roots;
            }
            catch (CliFailure)
            {
                return [];
            }
        }
    }

    public bool IsOfGossip => KubeconfigAccess.AreOfGossip(Roots);

    /// <summary>The user and the groups in its client certificate, or null without one.</summary>
    public string? Subject => Read().Certificate?.Subject;

    /// <summary>Runs its credential plugin, if it has one.</summary>
    /// <exception cref="CliFailure">The credentials cannot be read.</exception>
    public KubeconfigAccess Read() => KubeconfigAccess.Read(File, Cluster, User);

    public bool SharesNameWith(KubeconfigLogin other) =>
        Name == other.Name || ClusterName == other.ClusterName || UserName == other.UserName;

    /// <summary>By public key, because each copy of a cluster's CA certificate has another signature.</summary>
    public bool HasAuthorityOf(KubeconfigLogin other) =>
        Roots.Select(root => root.GetPublicKeyString()).Intersect(other.Roots.Select(root => root.GetPublicKeyString())).Any();
}
