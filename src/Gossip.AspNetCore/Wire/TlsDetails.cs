using System.Net.Security;
using System.Security.Authentication;
using MessagePack;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.AspNetCore;

/// <summary>The client's TLS connection to the receiving host.</summary>
sealed record TlsDetails(byte[]? ClientCertificate, SslProtocols Protocol, TlsCipherSuite? NegotiatedCipherSuite, string HostName)
    : ITlsHandshakeFeature
{
#pragma warning disable SYSLIB0058 // The interface still has these. The cipher suite has replaced them.
    CipherAlgorithmType ITlsHandshakeFeature.CipherAlgorithm => default;
    HashAlgorithmType ITlsHandshakeFeature.HashAlgorithm => default;
    ExchangeAlgorithmType ITlsHandshakeFeature.KeyExchangeAlgorithm => default;
    int ITlsHandshakeFeature.CipherStrength => 0;
    int ITlsHandshakeFeature.HashStrength => 0;
    int ITlsHandshakeFeature.KeyExchangeStrength => 0;
#pragma warning restore SYSLIB0058

    public static TlsDetails Of(ITlsConnectionFeature connection, ITlsHandshakeFeature? handshake) =>
        new(connection.ClientCertificate?.RawData, handshake?.Protocol ?? default, handshake?.NegotiatedCipherSuite,
            handshake?.HostName ?? "");

    public void Write(ref MessagePackWriter writer)
    {
        writer.Write(ClientCertificate);
        writer.Write((int)Protocol);
        HttpCodec.WriteOptional(ref writer, (long?)NegotiatedCipherSuite);
        writer.Write(HostName);
    }

    public static TlsDetails Read(ref MessagePackReader reader) => new(
        HttpCodec.ReadBytes(ref reader), (SslProtocols)reader.ReadInt32(), (TlsCipherSuite?)HttpCodec.ReadOptional(ref reader),
        reader.ReadString()!);
}
