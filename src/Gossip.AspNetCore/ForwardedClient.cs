using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Gossip.Node;
using Gossip.Node.Sealing;
using Microsoft.AspNetCore.Http;

namespace Gossip.AspNetCore;

/// <summary>The header with the client's scheme and address, signed for one method and path with a key of the cluster.</summary>
sealed class ForwardedClient(GossipNode node)
{
    public const string Header = "Gossip-Forwarded";

    sealed record DerivedKeys(Keyring Keyring, ImmutableArray<byte[]> All);

    /// <summary>Setting up an HMAC costs several times as much as using it.</summary>
    [ThreadStatic] static (byte[] Key, IncrementalHash Hash)? lastUsed;

    volatile DerivedKeys? derived;

    /// <summary>They follow a rotation of the keyring.</summary>
    ImmutableArray<byte[]> Keys
    {
        get
        {
            var keyring = node.Keyring;
            if (derived is { } known && known.Keyring == keyring) return known.All;
            return (derived = new DerivedKeys(keyring, keyring.Derive("gossip forwarded request", 32))).All;
        }
    }

    public string Describe(OriginalRequest request, string method)
    {
        var client = $"{request.Scheme} {request.Address} {request.Port}";
        return $"{client} {Sign(Keys[0], client, method, request.Path)}";
    }

    public bool TryRestore(HttpContext http, string header)
    {
        if (header.Split(' ') is not [var scheme, var address, var port, var signature]) return false;
        foreach (var key in Keys)
        {
            var expected = Sign(key, header.AsSpan(..^(signature.Length + 1)), http.Request.Method, OriginalRequest.PathOf(http.Request));
            if (!CryptographicOperations.FixedTimeEquals(BytesOf(expected), BytesOf(signature))) continue;
            http.Request.Scheme = scheme;
            http.Connection.RemoteIpAddress = address.Length > 0 ? IPAddress.Parse(address) : null;
            http.Connection.RemotePort = int.Parse(port, CultureInfo.InvariantCulture);
            return true;
        }
        return false;
    }

    static ReadOnlySpan<byte> BytesOf(string text) => MemoryMarshal.AsBytes(text.AsSpan());

    static string Sign(byte[] key, ReadOnlySpan<char> client, string method, string path)
    {
        if (lastUsed?.Key != key) lastUsed = (key, IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, key));
        var hash = lastUsed!.Value.Hash;
        hash.AppendData(Encoding.UTF8.GetBytes($"{client} {method} {path}"));
        return Convert.ToBase64String(hash.GetHashAndReset());
    }
}
