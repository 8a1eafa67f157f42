using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using Gossip.Core.View;
using Gossip.Ingress.Routing;
using Gossip.Kubernetes.Ingresses;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;
using Microsoft.AspNetCore.Http;

namespace Gossip.Ingress.Access;

/// <summary>Basic authentication against the users in a Secret. Thread-safe.</summary>
sealed class BasicAuth : IDisposable
{
    /// <summary>Of <c>user:password</c>. The time that a hash takes grows with it.</summary>
    const int MaxBytes = 1024;

    /// <summary>Hashes are slow on purpose. Guesses get one core, and leave the others to the node.</summary>
    readonly SemaphoreSlim hashing = new(1);

    /// <summary>A view has a new object for a Secret that changed.</summary>
    readonly ConditionalWeakTable<ObjectView, Users> secrets = [];

    /// <param name="Verified">By a user's hash, the SHA-256 of the password that matched it, so that later requests are fast.</param>
    sealed record Users(ILookup<string, string> OfFile, ILookup<string, string> OfKeys, ConcurrentDictionary<string, byte[]> Verified);

    /// <returns>Null if the caller may pass.</returns>
    public async ValueTask<LocalReply?> CheckAsync(Call call, string @namespace, BasicAuthRule rule)
    {
        var secret = call.Cluster.View.ObjectIndex.Find(SecretKind.Instance.Name(@namespace, rule.Secret));
        var users = secret is null ? null : secrets.GetValue(secret, Read);
        if ((rule.IsMap ? users?.OfKeys : users?.OfFile) is not { Count: > 0 } hashes)
            return new LocalReply(
                StatusCodes.Status503ServiceUnavailable,
                $"the auth-secret of this Ingress is missing, or has no password that is hashed with {PasswordHashes.Supported}");
        if (CredentialsOf(call.Request) is var (user, password) && hashes[user].FirstOrDefault() is { } hash
            && await MatchesAsync(users!, hash, password, call.Context.RequestAborted)) return null;
        var realm = rule.Realm.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal);
        return new LocalReply(StatusCodes.Status401Unauthorized, "this Ingress needs a user name and password")
        {
            Headers = [("WWW-Authenticate", $"Basic realm=\"{realm}\"")],
        };
    }

    public void Dispose() => hashing.Dispose();

    async ValueTask<bool> MatchesAsync(Users users, string hash, byte[] password, CancellationToken cancel)
    {
        var digest = SHA256.HashData(password);
        if (users.Verified.TryGetValue(hash, out var known) && CryptographicOperations.FixedTimeEquals(known, digest)) return true;
        await hashing.WaitAsync(cancel);
        try
        {
            if (!PasswordHashes.Matches(hash, password)) return false;
            users.Verified[hash] = digest;
            return true;
        }
        finally
        {
            hashing.Release();
        }
    }

    static (string User, byte[] Password)? CredentialsOf(HttpRequest request)
    {
        Span<byte> pair = stackalloc byte[MaxBytes];
        if (request.Headers.Authorization is not [{ } header] || !header.StartsWith("Basic ", StringComparison.OrdinalIgnoreCase)
            || !Convert.TryFromBase64String(header[6..], pair, out var length)
            || pair[..length].IndexOf((byte)':') is not (>= 0 and var colon))
            return null;
        return (Encoding.UTF8.GetString(pair[..colon]), pair[(colon + 1)..length].ToArray());
    }

    static Users Read(ObjectView secret)
    {
        var data = ManifestMapper.ToJson(secret)["data"].AsTexts().ToDictionary(key => key.Key, key => Decode(key.Value));
        static ILookup<string, string> Usable(IEnumerable<string[]> entries) => entries
            .Where(fields => fields is [[not '#', ..], var hash, ..] && PasswordHashes.IsSupported(hash))
            .ToLookup(fields => fields[0], fields => fields[1], StringComparer.Ordinal);
        return new Users(
            Usable(data.GetValueOrDefault("auth", "").Split('\n', StringSplitOptions.TrimEntries).Select(line => line.Split(':'))),
            Usable(data.Select(key => new[] { key.Key, key.Value.Trim() })), []);
    }

    static string Decode(string base64)
    {
        var bytes = new byte[base64.Length];
        return Convert.TryFromBase64String(base64, bytes, out var length) ? Encoding.UTF8.GetString(bytes, 0, length) : "";
    }
}
