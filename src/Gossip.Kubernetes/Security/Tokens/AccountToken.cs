using System.Buffers;
using System.Text.Json;

namespace Gossip.Kubernetes.Security.Tokens;

/// <summary>What a service account's token says, as Kubernetes' own do: clients may look into it.</summary>
/// <param name="AccountUid">Empty for one that is there without an object.</param>
/// <param name="Pod">The token ends with it; empty for one that is bound to none.</param>
sealed record AccountToken(
    string Namespace, string Account, string AccountUid, string Pod, string PodUid, IReadOnlyList<string> Audiences,
    DateTimeOffset IssuedAt, DateTimeOffset Expires)
{
    /// <summary>Who issues tokens, and for whom they are when nobody is named: the API.</summary>
    public const string Api = "https://kubernetes.default.svc";

    /// <summary>The audience of a Secret's token, which counts as <see cref="Api"/>.</summary>
    public const string OfSecret = "kubernetes/serviceaccount";

    public static readonly DateTimeOffset Never = new(2120, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>The token ends with this Secret; empty for none.</summary>
    public string Secret { get; init; } = "";

    public string SecretUid { get; init; } = "";

    public bool IsFor(string audience) => Secret.Length > 0 ? audience == Api : Audiences.Contains(audience);

    public byte[] ToJson()
    {
        var buffer = new ArrayBufferWriter<byte>(512);
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            json.WriteStartArray("aud");
            foreach (var audience in Audiences) json.WriteStringValue(audience);
            json.WriteEndArray();
            json.WriteNumber("exp", Expires.ToUnixTimeSeconds());
            json.WriteNumber("iat", IssuedAt.ToUnixTimeSeconds());
            json.WriteNumber("nbf", IssuedAt.ToUnixTimeSeconds());
            json.WriteString("iss", Api);
            json.WriteString("sub", Caller.ServiceAccountName(Namespace, Account));
            json.WriteStartObject("kubernetes.io");
            json.WriteString("namespace", Namespace);
            WriteReference("serviceaccount", Account, AccountUid);
            if (Pod.Length > 0) WriteReference("pod", Pod, PodUid);
            if (Secret.Length > 0) WriteReference("secret", Secret, SecretUid);
            json.WriteEndObject();
            json.WriteEndObject();

            void WriteReference(string kind, string name, string uid)
            {
                json.WriteStartObject(kind);
                json.WriteString("name", name);
                json.WriteString("uid", uid);
                json.WriteEndObject();
            }
        }
        return buffer.WrittenSpan.ToArray();
    }

    /// <summary>Only for what was signed here: it trusts the shape.</summary>
    public static AccountToken Read(ReadOnlyMemory<byte> json)
    {
        using var document = JsonDocument.Parse(json);
        var root = document.RootElement;
        var bound = root.GetProperty("kubernetes.io");
        var account = bound.GetProperty("serviceaccount");
        var hasPod = bound.TryGetProperty("pod", out var pod);
        var hasSecret = bound.TryGetProperty("secret", out var secret);
        return new AccountToken(
            Text(bound, "namespace"), Text(account, "name"), Text(account, "uid"),
            hasPod ? Text(pod, "name") : "", hasPod ? Text(pod, "uid") : "",
            [.. root.GetProperty("aud").EnumerateArray().Select(one => one.GetString()!)],
            DateTimeOffset.FromUnixTimeSeconds(root.GetProperty("iat").GetInt64()),
            DateTimeOffset.FromUnixTimeSeconds(root.GetProperty("exp").GetInt64()))
        {
            Secret = hasSecret ? Text(secret, "name") : "",
            SecretUid = hasSecret ? Text(secret, "uid") : "",
        };

        static string Text(JsonElement of, string name) => of.GetProperty(name).GetString()!;
    }
}
