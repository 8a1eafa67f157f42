using System.Net;
using System.Text;
using System.Text.Json;
using Gossip.Core.Ports;
using static Gossip.Images.Formats.JsonFields;

namespace Gossip.Images.Registries;

/// <summary>
/// Authenticates to one server, for pulling from one repository. Thread-safe.
/// Source: "Token Authentication Specification" of the CNCF Distribution project.
/// </summary>
/// <param name="credential">Goes only to this server, and to the token service that it names. Null is anonymous.</param>
sealed class RegistryLogin(RegistryHttp http, RegistryErrors errors, TimeProvider time, string repository, RegistryCredential? credential)
{
    const int MaxTokenBytes = 1 << 20, UsualTokenSeconds = 60, MaxTokenSeconds = 24 * 3600;

    sealed class Grant(string header, DateTimeOffset expires)
    {
        public string Header => header;
        public DateTimeOffset Expires => expires;
    }

    readonly SemaphoreSlim oneAtATime = new(1);
    volatile Grant? grant;

    /// <summary>Sends a request, and again with a new token if the server demands one.</summary>
    /// <param name="responded">Called at the server's first response.</param>
    public async Task<HttpResponseMessage> SendAsync(Func<HttpRequestMessage> create, Action responded, CancellationToken cancel)
    {
        var known = grant;
        var response = await SendAsync(create(), known?.Expires > time.GetUtcNow() ? known.Header : null, cancel).ConfigureAwait(false);
        responded();
        if (response.StatusCode != HttpStatusCode.Unauthorized) return response;
        var offered = response.Headers.NonValidated.TryGetValues("WWW-Authenticate", out var headers)
            ? headers.SelectMany(Challenge.Parse).ToList()
            : [];
        var bearer = offered.Find(challenge => challenge.Is("Bearer") && challenge.Parameters.ContainsKey("realm"));
        if (bearer is null && (credential is null || known?.Header == Basic || !offered.Exists(challenge => challenge.Is("Basic"))))
            return response;
        var url = response.RequestMessage!.RequestUri!;
        response.Dispose();
        await oneAtATime.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            // Layers that are downloaded together share one new token.
            if (grant == known)
                grant = bearer is null
                    ? new Grant(Basic!, DateTimeOffset.MaxValue)
                    : await GetTokenAsync(url, bearer, cancel).ConfigureAwait(false);
        }
        finally
        {
            oneAtATime.Release();
        }
        return await SendAsync(create(), grant!.Header, cancel).ConfigureAwait(false);
    }

    string? Basic => credential is null ? null
        : $"Basic {errors.Secret(Convert.ToBase64String(Encoding.UTF8.GetBytes($"{credential.User}:{credential.Password}")))}";

    Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, string? authorization, CancellationToken cancel)
    {
        if (authorization is not null) request.Headers.TryAddWithoutValidation("Authorization", authorization);
        return http.SendAsync(request, cancel);
    }

    async Task<Grant> GetTokenAsync(Uri server, Challenge challenge, CancellationToken cancel)
    {
        var realm = http.Follow(server, challenge.Parameters["realm"]);
        var scopes = challenge.Parameters.GetValueOrDefault("scope", "").Split(' ', StringSplitOptions.RemoveEmptyEntries);
        string?[] query =
        [
            realm.Query.TrimStart('?'),
            challenge.Parameters.TryGetValue("service", out var service) ? $"service={Uri.EscapeDataString(service)}" : null,
            .. scopes.Union([$"repository:{repository}:pull"]).Select(scope => $"scope={Uri.EscapeDataString(scope)}"),
            credential is null ? null : $"account={Uri.EscapeDataString(credential.User)}",
        ];
        var (origin, asked) = (RegistryHttp.OriginOf(realm), time.GetUtcNow());
        var first = new Uri($"{origin}{realm.AbsolutePath}?{string.Join('&', query.Where(part => !string.IsNullOrEmpty(part)))}");
        using var response = await http.FollowAsync(first, url =>
            SendAsync(new(HttpMethod.Get, url), RegistryHttp.OriginOf(url) == origin ? Basic : null, cancel)).ConfigureAwait(false);
        if (!response.IsSuccessStatusCode) throw await errors.OfTokenServiceAsync(response, cancel).ConfigureAwait(false);
        return ReadToken(await http.ReadAllAsync(response, MaxTokenBytes, cancel).ConfigureAwait(false), asked)
            ?? throw new RegistryException($"the token service {realm.Authority} sent no token. Check the registry's settings");
    }

    Grant? ReadToken(byte[]? body, DateTimeOffset asked)
    {
        try
        {
            using var document = JsonDocument.Parse(body);
            var json = document.RootElement;
            var token = (Text(json, "token") is { Length: > 0 } given ? given : Text(json, "access_token")).Trim();
            var seconds = Optional(json, "expires_in") is { ValueKind: JsonValueKind.Number } number && number.GetDouble() > 0
                ? Math.Min(number.GetDouble(), MaxTokenSeconds)
                : UsualTokenSeconds;
            if (token.Length == 0 || token.AsSpan().ContainsAnyExceptInRange(' ', '~')) return null;
            return new Grant($"Bearer {errors.Secret(token)}", asked.AddSeconds(seconds));
        }
        catch (Exception wrong) when (IsMalformed(wrong))
        {
            return null;
        }
    }
}
