using System.Text;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Aggregation;
using Gossip.Kubernetes.Security.Tokens;

namespace Gossip.Kubernetes.Security;

/// <summary>What follows from one ring of keys. Each part is made when it is first needed, and then keeps its bytes. Thread-safe.</summary>
sealed class ClusterCredentials : IClusterCredentials
{
    readonly Lazy<Authorities> authorities;
    readonly Lazy<TokenSeal> seal;
    readonly Lazy<byte[]> pem;
    readonly Lazy<FrontProxy> frontProxy;

    public ClusterCredentials(Keyring keyring)
    {
        Keyring = keyring;
        authorities = new(() => new Authorities(keyring));
        frontProxy = new(() => new FrontProxy(keyring));
        seal = new(() => TokenSeal.Of(keyring));
        pem = new(() => Encoding.ASCII.GetBytes(string.Concat(Authorities.Certificates.Select(one => one.ExportCertificatePem() + '\n'))));
    }

    public Keyring Keyring { get; }
    public Authorities Authorities => authorities.Value;
    public FrontProxy FrontProxy => frontProxy.Value;
    public TokenSeal Seal => seal.Value;
    public ReadOnlyMemory<byte> Authority => pem.Value;

    public string SignForSecret(ObjectName secret, Uid secretUid, string account, string accountUid) => Seal.Sign(
        new AccountToken(
            secret.Namespace, account, accountUid, "", "", [AccountToken.OfSecret], DateTimeOffset.UnixEpoch, AccountToken.Never)
        {
            Secret = secret.Name,
            SecretUid = secretUid.ToString(),
        });
}
