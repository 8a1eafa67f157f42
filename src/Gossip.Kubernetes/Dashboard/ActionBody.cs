using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api.Http;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Dashboard;

/// <summary>Reads the small JSON object that comes with an action. Errors are thrown as <see cref="RequestRejected"/>.</summary>
static class ActionBody
{
    /// <summary>The longest is the id of a queue item: 200 bytes, each escaped as 6.</summary>
    const int MaxBytes = 4096;

    static readonly JsonDocumentOptions Strict = new() { AllowDuplicateProperties = false };

    public static async Task<JsonObject> ReadAsync(HttpRequest request)
    {
        // A browser sends this type to another origin only after a preflight, which the API never allows.
        if (MediaTypes.Of(request.ContentType) != MediaTypes.Json)
            throw new RequestRejected(Statuses.UnsupportedMediaType($"Content-Type must be {MediaTypes.Json}"));
        var bytes = new byte[MaxBytes + 1];
        var length =
            await request.Body.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, request.HttpContext.RequestAborted);
        if (length > MaxBytes) throw new RequestRejected(Statuses.TooLarge($"the body is larger than {MaxBytes} bytes"));
        try
        {
            var parsed = length == 0 ? new JsonObject() : JsonNode.Parse(bytes.AsSpan(0, length), null, Strict);
            _ = parsed?.ToJsonString(); // Strings are decoded lazily, and invalid ones must fail here.
            return parsed as JsonObject ?? throw Bad("the body must be a JSON object");
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException or ArgumentException)
        {
            throw Bad($"the body is not valid JSON: {malformed.Message}");
        }
    }

    public static RequestRejected Bad(string message) => new(Statuses.BadRequest(message));

    public static void RejectIfReadOnly(Visitor visitor)
    {
        if (visitor.IsReadOnly) throw new RequestRejected(Statuses.Forbidden("this dashboard is read-only"));
    }
}
