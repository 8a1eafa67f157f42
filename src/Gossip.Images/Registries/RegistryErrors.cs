using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using Gossip.Core.Ports;
using static Gossip.Images.Formats.JsonFields;

namespace Gossip.Images.Registries;

/// <summary>Turns error responses into messages. They end up in events, so echoed secrets are removed.</summary>
sealed class RegistryErrors(RegistryHttp http, TimeProvider time, RegistryCredential? credential)
{
    const int MaxBodyBytes = 16 << 10, MaxDetailLength = 300;

    readonly ConcurrentDictionary<string, bool> secrets = [];

    /// <summary>Notes a text that no message may have, and returns it.</summary>
    public string Secret(string text)
    {
        secrets[text] = true;
        return text;
    }

    /// <param name="what">What was requested, such as <c>tag 1.2</c>.</param>
    public Task<RegistryException> OfRegistryAsync(HttpResponseMessage response, string what, CancellationToken cancel) =>
        ExplainAsync(response, "", response.StatusCode == HttpStatusCode.NotFound
            ? $"{what} not found. Check the image's name, and that it was pushed"
            : null, cancel);

    public Task<RegistryException> OfTokenServiceAsync(HttpResponseMessage response, CancellationToken cancel) =>
        ExplainAsync(response, "the token service ", null, cancel);

    async Task<RegistryException> ExplainAsync(HttpResponseMessage response, string role, string? special, CancellationToken cancel)
    {
        var status = response.StatusCode;
        var wait = response.Headers.RetryAfter is { } after
            ? after.Delta ?? after.Date - (response.Headers.Date ?? time.GetUtcNow())
            : null;
        var problem = special ?? status switch
        {
            HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden => credential is null
                ? "access denied. Check the image's name, or give the pod imagePullSecrets"
                : "access denied. Check the image's name, and the pull secret's user and password",
            HttpStatusCode.TooManyRequests => "too many requests. "
                + $"{(wait is { } delay ? $"Wait {Math.Max(delay.TotalSeconds, 0):0} s" : "Wait")}, or use imagePullSecrets or a mirror",
            HttpStatusCode.ProxyAuthenticationRequired => "the proxy wants a login. Check HTTP_PROXY",
            _ => "the registry failed. Check its address and its log",
        };
        var detail = await ReadDetailAsync(response, cancel).ConfigureAwait(false);
        return new RegistryException($"{problem} ({(int)status} from {role}{response.RequestMessage!.RequestUri!.Authority}{detail})")
        {
            Status = status,
            RetryAfter = wait,
            IsTransient = status is HttpStatusCode.TooManyRequests or HttpStatusCode.RequestTimeout
                or (>= HttpStatusCode.InternalServerError and not HttpStatusCode.NotImplemented),
        };
    }

    /// <summary>Only the error format of registries is shown. Any other body may be the page of some internal server.</summary>
    async Task<string> ReadDetailAsync(HttpResponseMessage response, CancellationToken cancel)
    {
        try
        {
            using var document = JsonDocument.Parse(await http.ReadAllAsync(response, MaxBodyBytes, cancel).ConfigureAwait(false));
            var text = string.Join("; ", Items(document.RootElement, "errors").Select(error => Text(error, "message")).Distinct());
            foreach (var secret in secrets.Keys.Append(credential?.Password))
                if (!string.IsNullOrEmpty(secret)) text = text.Replace(secret, "***", StringComparison.Ordinal);
            return text.Length == 0 ? "" : $": {string.Concat(text.Take(MaxDetailLength).Select(c => char.IsControl(c) ? ' ' : c))}";
        }
        catch (Exception unreadable) when (unreadable is RegistryException || IsMalformed(unreadable))
        {
            return "";
        }
    }
}
