using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Gossip.Kubernetes.Manifests;
using Gossip.Node.Draining;

namespace Gossip.Kubernetes.Draining;

/// <summary>
/// The requests of a drain. It does everything through the API as its user, so roles, admission and the audit log apply to each step.
/// Rejections are thrown as <see cref="ActionFailure"/>.
/// </summary>
/// <param name="send">Takes a request with a relative URL, and returns once the response's headers have arrived.</param>
sealed class ApiClient(Func<HttpRequestMessage, CancellationToken, Task<HttpResponseMessage>> send)
{
    /// <summary>Marks a write that does no harm if it arrives twice.</summary>
    public static readonly HttpRequestOptionsKey<bool> Idempotent = new("Gossip.Idempotent");

    public async Task<T> GetAsync<T>(string path, JsonTypeInfo<T> shape, CancellationToken cancel) where T : class =>
        (await FindAsync(path, shape, [], cancel))!;

    /// <summary>Null if the response has one of the expected error codes.</summary>
    public async Task<T?> FindAsync<T>(string path, JsonTypeInfo<T> shape, HttpStatusCode[] expected, CancellationToken cancel)
        where T : class
    {
        using var response = await SendAsync(HttpMethod.Get, path, null, cancel);
        return expected.Contains(response.StatusCode) ? null : await ReadAsync(response, shape, cancel);
    }

    /// <param name="body">Only for a write that may be repeated. That of a PATCH is a merge patch.</param>
    public async Task<HttpResponseMessage> SendAsync(HttpMethod method, string path, JsonNode? body, CancellationToken cancel)
    {
        using var request = new HttpRequestMessage(method, path);
        request.Options.Set(Idempotent, body is not null);
        var type = method == HttpMethod.Patch ? Api.Http.MediaTypes.MergePatch : Api.Http.MediaTypes.Json;
        if (body is not null) request.Content = new StringContent(body.ToJsonString(), Encoding.UTF8, type);
        return await send(request, cancel);
    }

    /// <returns>The warnings of the response.</returns>
    public async Task<string[]> WriteAsync(HttpMethod method, string path, JsonNode body, CancellationToken cancel)
    {
        using var response = await SendAsync(method, path, body, cancel);
        if (await FailureOfAsync(response, cancel) is { } failure) throw failure;
        await response.Content.CopyToAsync(Stream.Null, cancel);
        return [.. response.Headers.Warning.Select(warning => warning.Text.Trim('"'))];
    }

    public static async Task<T> ReadAsync<T>(HttpResponseMessage response, JsonTypeInfo<T> shape, CancellationToken cancel) where T : class
    {
        if (await FailureOfAsync(response, cancel) is { } failure) throw failure;
        try
        {
            if (JsonSerializer.Deserialize(await response.Content.ReadAsStringAsync(cancel), shape) is { } read) return read;
        }
        catch (JsonException)
        {
            // Reported below.
        }
        catch (HttpRequestException)
        {
            throw new ActionFailure("the connection to the node was lost: try again");
        }
        throw new ActionFailure("the server is not a Gossip node, or has another version: unexpected response");
    }

    /// <summary>Null for a success.</summary>
    /// <param name="prefersCause">Report the Status's cause, which for an eviction says more than its message.</param>
    public static async Task<ActionFailure?> FailureOfAsync(
        HttpResponseMessage response, CancellationToken cancel, bool prefersCause = false)
    {
        if (response.IsSuccessStatusCode) return null;
        var status = TryParse(await response.Content.ReadAsStringAsync(cancel));
        var cause = prefersCause ? (status.Below("details", "causes") as JsonArray)?.LastOrDefault() : null;
        string[] messages =
            [cause.Below("message").AsText(), status.Below("message").AsText(), $"{(int)response.StatusCode} {response.ReasonPhrase}"];
        return new ActionFailure(messages.First(message => message.Length > 0)) { Status = response.StatusCode };
    }

    static JsonNode? TryParse(string text)
    {
        try
        {
            return JsonNode.Parse(text);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
