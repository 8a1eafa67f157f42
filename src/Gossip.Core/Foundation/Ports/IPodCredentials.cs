using Gossip.Core.Primitives;

namespace Gossip.Core.Ports;

/// <summary>
/// What pods are given so that they find the cluster's API and show who they are. Pure: the same question gets the same answer, so that
/// files are written anew only when they differ.
/// </summary>
interface IPodCredentials : IClusterCredentials
{
    /// <summary>Where the API is, for pods of this node: an address or a name, and a port.</summary>
    (string Host, int Port) Server { get; }

    /// <summary>The token by which a pod says that it is a service account. It ends with the pod, and at its time.</summary>
    string Sign(in PodTokenClaims claims);
}

/// <param name="AccountUid">Empty for an account that is there without an object.</param>
/// <param name="Audience">For whom the token is; empty for the API.</param>
readonly record struct PodTokenClaims(
    PodLaunch Pod, string Account, string AccountUid, string Audience, WallTime IssuedAt, TimeSpan Life);
