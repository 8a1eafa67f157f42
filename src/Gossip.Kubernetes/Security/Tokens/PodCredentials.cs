using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Kubernetes.Security.Tokens;

/// <summary>What pods of a node are given for its API. Thread-safe.</summary>
/// <param name="url">Where they reach it.</param>
sealed class PodCredentials(ApiSecurity security, Uri url) : IPodCredentials
{
    public (string Host, int Port) Server { get; } = (url.IdnHost.Trim('[', ']'), url.Port);

    public ReadOnlyMemory<byte> Authority => security.Now.Authority;

    public string SignForSecret(ObjectName secret, Uid secretUid, string account, string accountUid) =>
        security.Now.SignForSecret(secret, secretUid, account, accountUid);

    public string Sign(in PodTokenClaims claims)
    {
        var from = claims.IssuedAt.ToDateTimeOffset();
        return security.Seal.Sign(new AccountToken(
            claims.Pod.Namespace, claims.Account, claims.AccountUid, claims.Pod.Name, claims.Pod.Uid,
            [claims.Audience.Length > 0 ? claims.Audience : AccountToken.Api], from, from + claims.Life));
    }
}
