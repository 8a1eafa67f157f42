using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Org.BouncyCastle.Crypto.Digests;
using Org.BouncyCastle.Crypto.EC;
using Org.BouncyCastle.Crypto.Parameters;
using Org.BouncyCastle.Crypto.Signers;
using Org.BouncyCastle.Math;

namespace Gossip.Kubernetes.Security;

/// <summary>ECDSA on P-256 that gives the same signature each time (RFC 6979). The signatures of .NET are random.</summary>
/// <param name="platform">The signer of .NET for the same key.</param>
sealed class DeterministicSigner(X509SignatureGenerator platform, byte[] privateKey) : X509SignatureGenerator
{
    static readonly ECDomainParameters Curve = new(CustomNamedCurves.GetByName("secp256r1"));

    public override byte[] GetSignatureAlgorithmIdentifier(HashAlgorithmName hashAlgorithm) =>
        platform.GetSignatureAlgorithmIdentifier(hashAlgorithm);

    public override byte[] SignData(byte[] data, HashAlgorithmName hashAlgorithm)
    {
        var signer = new ECDsaSigner(new HMacDsaKCalculator(new Sha256Digest()));
        signer.Init(forSigning: true, new ECPrivateKeyParameters(new BigInteger(sign: 1, privateKey), Curve));
        var signature = signer.GenerateSignature(CryptographicOperations.HashData(hashAlgorithm, data));
        return StandardDsaEncoding.Instance.Encode(Curve.N, signature[0], signature[1]);
    }

    protected override PublicKey BuildPublicKey() => platform.PublicKey;
}
