using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Ingresses;

/// <summary>
/// Orders one certificate from an authority, by HTTP-01 challenges that somebody else answers. (Source: RFC 8555, sections 6, 7 and 8.3.)
/// </summary>
/// <param name="account">A P-256 key. The authority knows the account by it, and makes one where it does not.</param>
sealed class AcmeClient(HttpClient http, Uri directory, ECDsa account)
{
    const int NonceTries = 16;
    static readonly TimeSpan Poll = TimeSpan.FromSeconds(1);

    string nonce = "", accountUrl = "";

    /// <summary>What follows the token and a dot in the answer to each challenge (RFC 7638).</summary>
    public static string ThumbprintOf(ECDsa account) =>
        Base64Url.EncodeToString(SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(PublicKeyOf(account))));

    /// <returns>The certificate and its chain, in PEM.</returns>
    /// <exception cref="HttpRequestException">The authority is not reached, or refuses; the message has its words.</exception>
    public async Task<string> OrderAsync(IReadOnlyList<string> hosts, ECDsa key, CancellationToken ct)
    {
        var places = JsonNode.Parse(await http.GetStringAsync(directory, ct));
        using (var fresh = await http.GetAsync(places.Below("newNonce").AsText(), ct)) TakeNonce(fresh);
        (_, accountUrl) = await PostAsync(places.Below("newAccount").AsText(), new() { ["termsOfServiceAgreed"] = true }, ct);
        var identifiers = new JsonArray([.. hosts.Select(host => new JsonObject { ["type"] = "dns", ["value"] = host })]);
        var (order, orderUrl) = await PostAsync(places.Below("newOrder").AsText(), new() { ["identifiers"] = identifiers }, ct);
        foreach (var authorization in JsonNode.Parse(order).Below("authorizations") as JsonArray ?? [])
            await ProveAsync(authorization.AsText(), ct);
        var ready = await UntilAsync(orderUrl, "ready", ct);
        await PostAsync(ready.Below("finalize").AsText(), new() { ["csr"] = Base64Url.EncodeToString(RequestOf(hosts, key)) }, ct);
        return (await PostAsync((await UntilAsync(orderUrl, "valid", ct)).Below("certificate").AsText(), null, ct)).Body;
    }

    async Task ProveAsync(string url, CancellationToken ct)
    {
        var authorization = JsonNode.Parse((await PostAsync(url, null, ct)).Body);
        if (authorization.Below("status").AsText() == "valid") return; // by an earlier order
        var challenge = ChallengeOf(authorization) ?? throw new HttpRequestException("the authority offers no HTTP-01 challenge");
        await PostAsync(challenge.Below("url").AsText(), [], ct);
        await UntilAsync(url, "valid", ct);
    }

    async Task<JsonNode?> UntilAsync(string url, string wanted, CancellationToken ct)
    {
        for (; ; await Task.Delay(Poll, ct))
        {
            var found = JsonNode.Parse((await PostAsync(url, null, ct)).Body);
            var status = found.Below("status").AsText();
            if (status == wanted) return found;
            if (status is not ("pending" or "ready" or "processing"))
                throw new HttpRequestException($"{status}: {(ChallengeOf(found) ?? found).Below("error", "detail").AsText()}");
        }
    }

    /// <param name="payload">Null to read what is there.</param>
    async Task<(string Body, string Location)> PostAsync(string url, JsonObject? payload, CancellationToken ct)
    {
        for (var tries = 1; ; tries++)
        {
            using var content = new ByteArrayContent(Sign(url, payload)) { Headers = { ContentType = new("application/jose+json") } };
            using var answer = await http.PostAsync(url, content, ct);
            TakeNonce(answer);
            var body = await answer.Content.ReadAsStringAsync(ct);
            if (answer.IsSuccessStatusCode) return (body, answer.Headers.Location?.ToString() ?? "");
            if (tries == NonceTries || !body.Contains("urn:ietf:params:acme:error:badNonce", StringComparison.Ordinal))
                throw new HttpRequestException($"{url} responded with {(int)answer.StatusCode}: {body}");
        }
    }

    /// <summary>A flattened JSON Web Signature (RFC 7515, section 7.2.2).</summary>
    byte[] Sign(string url, JsonObject? payload)
    {
        var header = new JsonObject { ["alg"] = "ES256", ["nonce"] = nonce, ["url"] = url };
        if (accountUrl.Length == 0) header["jwk"] = PublicKeyOf(account);
        else header["kid"] = accountUrl;
        var (head, body) = (Encode(header), payload is null ? "" : Encode(payload));
        var signature = Base64Url.EncodeToString(account.SignData(Encoding.ASCII.GetBytes($"{head}.{body}"), HashAlgorithmName.SHA256));
        return JsonSerializer.SerializeToUtf8Bytes(new JsonObject { ["protected"] = head, ["payload"] = body, ["signature"] = signature });
    }

    void TakeNonce(HttpResponseMessage answer) => nonce = answer.Headers.TryGetValues("Replay-Nonce", out var given) ? given.First() : "";

    static JsonNode? ChallengeOf(JsonNode? authorization) =>
        (authorization.Below("challenges") as JsonArray)?.FirstOrDefault(one => one.Below("type").AsText() == "http-01");

    static string Encode(JsonObject json) => Base64Url.EncodeToString(JsonSerializer.SerializeToUtf8Bytes(json));

    /// <summary>Its fields are in the order that the thumbprint needs.</summary>
    static JsonObject PublicKeyOf(ECDsa key)
    {
        var point = key.ExportParameters(includePrivateParameters: false).Q;
        return new()
        {
            ["crv"] = "P-256", ["kty"] = "EC", ["x"] = Base64Url.EncodeToString(point.X), ["y"] = Base64Url.EncodeToString(point.Y),
        };
    }

    static byte[] RequestOf(IReadOnlyList<string> hosts, ECDsa key)
    {
        var names = new SubjectAlternativeNameBuilder();
        foreach (var host in hosts) names.AddDnsName(host);
        return new CertificateRequest("", key, HashAlgorithmName.SHA256) { CertificateExtensions = { names.Build() } }
            .CreateSigningRequest();
    }
}
