using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Ingress.Acme;

/// <summary>
/// Orders one certificate from an authority, by HTTP-01 challenges that somebody else answers. (Source: RFC 8555, sections 6, 7 and 8.3.)
/// </summary>
/// <param name="account">A P-256 key. The authority knows the account by it, and makes one where it does not.</param>
sealed class AcmeClient(HttpClient http, Uri directory, ECDsa account)
{
    const int NonceTries = 16;

    /// <summary>An authority that asks for a longer pause between polls ends the order.</summary>
    static readonly TimeSpan MinPoll = TimeSpan.FromSeconds(1), MaxPoll = TimeSpan.FromMinutes(2);

    sealed record Response(string Body, string Location, TimeSpan RetryAfter);

    string nonce = "", accountUrl = "";

    /// <summary>What follows the token and a dot in the answer to each challenge (RFC 7638).</summary>
    public static string ThumbprintOf(ECDsa account) =>
        Base64Url.EncodeToString(SHA256.HashData(JsonBytes.Of(PublicKeyOf(account))));

    /// <returns>The certificate and its chain, in PEM.</returns>
    /// <exception cref="AcmeException">The authority refuses; the message has its words.</exception>
    /// <exception cref="HttpRequestException">The authority is not reached.</exception>
    public async Task<string> OrderAsync(IReadOnlyList<string> hosts, ECDsa key, CancellationToken ct)
    {
        var places = JsonNode.Parse((await GetAsync(directory.ToString(), ct)).Body);
        if (places.Below("newOrder") is null) throw new AcmeException($"{directory} is not an ACME directory: correct --acme");
        if (places.Below("meta", "externalAccountRequired")?.GetValueKind() == JsonValueKind.True)
            throw new AcmeException("the authority requires an external account binding, which Gossip does not support");
        await GetAsync(places.Below("newNonce").AsText(), ct);
        accountUrl = (await PostAsync(places.Below("newAccount").AsText(), new() { ["termsOfServiceAgreed"] = true }, ct)).Location;
        var identifiers = new JsonArray([.. hosts.Select(host => new JsonObject { ["type"] = "dns", ["value"] = host })]);
        var order = await PostAsync(places.Below("newOrder").AsText(), new() { ["identifiers"] = identifiers }, ct);
        foreach (var authorization in JsonNode.Parse(order.Body).Below("authorizations") as JsonArray ?? [])
            await ProveAsync(authorization.AsText(), ct);
        var ready = await UntilAsync(order.Location, "ready", TimeSpan.Zero, ct);
        var request = new JsonObject { ["csr"] = Base64Url.EncodeToString(RequestOf(hosts, key)) };
        var finalized = await PostAsync(ready.Below("finalize").AsText(), request, ct);
        var valid = await UntilAsync(order.Location, "valid", finalized.RetryAfter, ct);
        return Verified((await PostAsync(valid.Below("certificate").AsText(), null, ct)).Body, hosts, key);
    }

    async Task ProveAsync(string url, CancellationToken ct)
    {
        var authorization = JsonNode.Parse((await PostAsync(url, null, ct)).Body);
        if (authorization.Below("status").AsText() == "valid") return; // by an earlier order
        var challenge = ChallengeOf(authorization) ?? throw new AcmeException("the authority offers no HTTP-01 challenge");
        // An order that was cut short may have started it.
        var started = challenge.Below("status").AsText() == "pending" ? await PostAsync(challenge.Below("url").AsText(), [], ct) : null;
        await UntilAsync(url, "valid", started?.RetryAfter ?? TimeSpan.Zero, ct);
    }

    /// <param name="pause">Before the first poll.</param>
    async Task<JsonNode?> UntilAsync(string url, string wanted, TimeSpan pause, CancellationToken ct)
    {
        while (true)
        {
            if (pause > MaxPoll) throw new AcmeException("the authority needs more time", pause);
            await Task.Delay(pause, ct);
            var response = await PostAsync(url, null, ct);
            var found = JsonNode.Parse(response.Body);
            var status = found.Below("status").AsText();
            if (status == wanted) return found;
            if (status is not ("pending" or "ready" or "processing"))
                throw new AcmeException(
                    Printable($"{found.Below("identifier", "value").AsText()} {status}: ".TrimStart()
                        + DetailOf((ChallengeOf(found) ?? found).Below("error"))),
                    response.RetryAfter);
            pause = response.RetryAfter > MinPoll ? response.RetryAfter : MinPoll;
        }
    }

    async Task<Response> GetAsync(string url, CancellationToken ct)
    {
        using var answer = await http.GetAsync(url, ct);
        var response = await ReadAsync(answer, ct);
        return answer.IsSuccessStatusCode ? response : throw Failure(url, answer, response);
    }

    /// <param name="payload">Null to read what is there.</param>
    async Task<Response> PostAsync(string url, JsonObject? payload, CancellationToken ct)
    {
        for (var tries = 1; ; tries++)
        {
            using var content = new ByteArrayContent(Sign(url, payload)) { Headers = { ContentType = new("application/jose+json") } };
            using var answer = await http.PostAsync(url, content, ct);
            var response = await ReadAsync(answer, ct);
            if (answer.IsSuccessStatusCode) return response;
            if (tries == NonceTries || ProblemOf(response).Below("type").AsText() != "urn:ietf:params:acme:error:badNonce")
                throw Failure(url, answer, response);
        }
    }

    async Task<Response> ReadAsync(HttpResponseMessage answer, CancellationToken ct)
    {
        nonce = answer.Headers.TryGetValues("Replay-Nonce", out var given) ? given.First() : "";
        var retry = answer.Headers.RetryAfter;
        var wait = retry?.Delta ?? retry?.Date - (answer.Headers.Date ?? DateTimeOffset.UtcNow);
        var location = answer.Headers.Location is { } relative ? new Uri(answer.RequestMessage?.RequestUri ?? directory, relative) : null;
        return new(await answer.Content.ReadAsStringAsync(ct), location?.AbsoluteUri ?? "", wait > TimeSpan.Zero ? wait.Value : default);
    }

    static AcmeException Failure(string url, HttpResponseMessage answer, Response response)
    {
        var detail = ProblemOf(response) is { } problem ? DetailOf(problem) : response.Body;
        return new(Printable($"{url} responded with {(int)answer.StatusCode}: {detail}"), response.RetryAfter);
    }

    static JsonObject? ProblemOf(Response response)
    {
        try
        {
            return JsonNode.Parse(response.Body) as JsonObject;
        }
        catch (JsonException)
        {
            return null; // a proxy's page
        }
    }

    /// <summary>A problem document, with the names that it rejects and where to accept changed terms (sections 6.7.1 and 7.3.3).</summary>
    static string DetailOf(JsonNode? problem) => string.Join(
        "; ",
        (problem.Below("subproblems") as JsonArray ?? []).Select(part => part.Below("detail").AsText())
            .Prepend(problem.Below("detail").AsText()).Append(problem.Below("instance").AsText()).Where(text => text.Length > 0));

    /// <summary>It goes into the log, and may quote whatever answered the challenge.</summary>
    static string Printable(string text) => string.Concat(text.Take(1000).Select(letter => char.IsControl(letter) ? ' ' : letter));

    /// <summary>Keeps only certificates (section 11.4). One that does not fit the order must not replace a working one.</summary>
    static string Verified(string pem, IReadOnlyList<string> hosts, ECDsa key)
    {
        var chain = new X509Certificate2Collection();
        chain.ImportFromPem(pem);
        return chain is [var leaf, ..] && hosts.All(host => leaf.MatchesHostname(host))
            && leaf.PublicKey.ExportSubjectPublicKeyInfo().AsSpan().SequenceEqual(key.ExportSubjectPublicKeyInfo())
            ? chain.ExportCertificatePems() + "\n"
            : throw new AcmeException("the authority sent a certificate for other names or another key");
    }

    /// <summary>A flattened JSON Web Signature (RFC 7515, section 7.2.2).</summary>
    byte[] Sign(string url, JsonObject? payload)
    {
        var header = new JsonObject { ["alg"] = "ES256", ["nonce"] = nonce, ["url"] = url };
        if (accountUrl.Length == 0) header["jwk"] = PublicKeyOf(account);
        else header["kid"] = accountUrl;
        var (head, body) = (Encode(header), payload is null ? "" : Encode(payload));
        var signature = Base64Url.EncodeToString(account.SignData(Encoding.ASCII.GetBytes($"{head}.{body}"), HashAlgorithmName.SHA256));
        return JsonBytes.Of(new JsonObject { ["protected"] = head, ["payload"] = body, ["signature"] = signature });
    }

    static JsonNode? ChallengeOf(JsonNode? authorization) =>
        (authorization.Below("challenges") as JsonArray)?.FirstOrDefault(one => one.Below("type").AsText() == "http-01");

    static string Encode(JsonObject json) => Base64Url.EncodeToString(JsonBytes.Of(json));

    /// <summary>Its fields are in the order that the thumbprint needs.</summary>
    static JsonObject PublicKeyOf(ECDsa key)
    {
        var point = key.ExportParameters(includePrivateParameters: false).Q;
        return new()
        {
            ["crv"] = "P-256",
            ["kty"] = "EC",
            ["x"] = Base64Url.EncodeToString(point.X),
            ["y"] = Base64Url.EncodeToString(point.Y),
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
