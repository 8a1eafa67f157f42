using Gossip.Core.Primitives;

namespace Gossip.Core.Ports;

/// <summary>What follows from the cluster's key, and so is computed for pods and API clients instead of being stored.</summary>
interface IClusterCredentials
{
    /// <summary>The certificates by which a client trusts the API, as PEM.</summary>
    ReadOnlyMemory<byte> Authority { get; }

    /// <summary>A service account's token that does not expire, and is valid while the Secret exists.</summary>
    /// <param name="accountUid">Empty for an account that has no object.</param>
    string SignForSecret(ObjectName secret, Uid secretUid, string account, string accountUid);
}
