using System.Buffers;
using System.Globalization;
using System.Security.Cryptography;
using System.Text.Encodings.Web;
using System.Text.Json;
using Gossip.Kubernetes.Manifests;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace Gossip.Kubernetes.Api.Http;

/// <summary>Writes answers, long lists item by item, so that no answer is in memory whole.</summary>
static class AnswerWriter
{
    const int FlushAt = 32 << 10;

    public static async Task WriteAsync(HttpContext context, ApiAnswer answer)
    {
        await WriteBodyAsync(context, answer);
        // Sent before what is left of the request is read past: an answer that refuses it must not wait for that.
        await context.Response.BodyWriter.FlushAsync(context.RequestAborted);
    }

    public static void Warn(HttpResponse response, string warning) => response.Headers.Append("Warning", $"299 - \"{Quoted(warning)}\"");

    /// <summary>Sets the ETag, and the status 304 if the client has this body already.</summary>
    static bool TryAnswerNotModified(HttpContext context, ReadOnlySpan<byte> body)
    {
        var tag = new EntityTagHeaderValue($"\"{Convert.ToHexString(SHA256.HashData(body))}\"");
        context.Response.Headers.ETag = tag.ToString();
        context.Response.Headers.Vary = HeaderNames.Accept;
        var known = context.Request.GetTypedHeaders().IfNoneMatch;
        // A proxy that compresses the body makes its tag weak.
        if (!known.Any(one => one.Equals(EntityTagHeaderValue.Any) || one.Compare(tag, useStrongComparison: false))) return false;
        context.Response.StatusCode = StatusCodes.Status304NotModified;
        return true;
    }

    static async Task WriteBodyAsync(HttpContext context, ApiAnswer answer)
    {
        var response = context.Response;
        response.StatusCode = answer.Code;
        response.ContentType = answer.ContentType;
        response.Headers.CacheControl = "no-cache, private";
        if (answer.RetryAfter > 0) response.Headers.RetryAfter = answer.RetryAfter.ToString(CultureInfo.InvariantCulture);
        foreach (var warning in answer.Warnings) Warn(response, warning);
        if (answer.Raw is { } || answer.Items is null)
        {
            var whole = answer.Raw ?? JsonBytes.Plain(answer.Body);
            if (answer.IsCacheable && TryAnswerNotModified(context, whole.Span)) return;
            response.ContentLength = whole.Length; // without it the end is a packet of its own
            await response.BodyWriter.WriteAsync(whole, context.RequestAborted);
            return;
        }
        var (head, tail) = (HeadOf(answer), "]}"u8.ToArray());
        if (answer.Kept is { } kept && kept.Sum(item => (long)item.Length) >= PackedList.Least && TakesGzip(context.Request))
        {
            response.Headers.ContentEncoding = "gzip";
            response.Headers.Vary = "Accept-Encoding";
            await response.StartAsync(context.RequestAborted);
            await new PackedList(response.BodyWriter).WriteAsync(head, kept, tail, context.RequestAborted);
            return;
        }
        await response.StartAsync(context.RequestAborted); // before it Kestrel has no room to write to
        response.BodyWriter.Write(head);
        var (isFirst, waiting) = (true, head.Length);
        foreach (var item in answer.Items)
        {
            if (!isFirst) response.BodyWriter.Write(","u8);
            isFirst = false;
            response.BodyWriter.Write(item.Span);
            if ((waiting += item.Length) < FlushAt) continue;
            await response.BodyWriter.FlushAsync(context.RequestAborted);
            waiting = 0;
        }
        response.BodyWriter.Write(tail);
    }

    /// <summary>Everything before the first item.</summary>
    static byte[] HeadOf(ApiAnswer answer)
    {
        var text = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(text, new JsonWriterOptions
        {
            Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
            SkipValidation = true,
        }))
        {
            writer.WriteStartObject();
            foreach (var (name, value) in answer.Body)
            {
                writer.WritePropertyName(name);
                if (value is null) writer.WriteNullValue();
                else value.WriteTo(writer);
            }
            writer.WriteStartArray(answer.ItemsField);
        }
        return text.WrittenSpan.ToArray();
    }

    /// <summary>Who takes it only if need be (<c>gzip;q=0.1</c>) gets it too; who refuses it (<c>q=0</c>) does not.</summary>
    public static bool TakesGzip(HttpRequest request) =>
        request.GetTypedHeaders().AcceptEncoding.Any(
            one => one.Value.Equals("gzip", StringComparison.OrdinalIgnoreCase) && one.Quality != 0);

    /// <summary>A header holds one line of ASCII; the rest of it is not worth a broken answer.</summary>
    static string Quoted(string text) =>
        string.Concat(text.Select(c => c is '"' or '\\' ? $"\\{c}" : c is < ' ' or > '~' ? "?" : c.ToString()));
}
