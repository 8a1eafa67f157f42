using System.Buffers;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Protobuf;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Api.Http;

/// <summary>Takes a request's body, bounded before it is read.</summary>
static class Body
{
    /// <summary>As in Kubernetes. The 1 MiB of a Secret or ConfigMap takes more as base64, or with escapes.</summary>
    public const int Max = 3 << 20;

    /// <summary>The body; or an answer that refuses it.</summary>
    public static async Task<(ReadOnlyMemory<byte> Bytes, ApiAnswer? Refused)> ReadAsync(HttpRequest request)
    {
        if (request.ContentLength > Max) return (default, TooLarge());
        if (RefuseType(request.ContentType ?? "", HttpMethods.IsPatch(request.Method)) is { } refused) return (default, refused);
        var bytes = new ArrayBufferWriter<byte>((int)(request.ContentLength ?? 4096) + 1);
        while (true)
        {
            var read = await request.BodyReader.ReadAsync(request.HttpContext.RequestAborted);
            foreach (var segment in read.Buffer)
            {
                if (bytes.WrittenCount + segment.Length > Max) return (default, TooLarge());
                bytes.Write(segment.Span);
            }
            request.BodyReader.AdvanceTo(read.Buffer.End);
            if (read.IsCompleted) break;
        }
        return MediaTypes.Of(request.ContentType) switch
        {
            MediaTypes.Protobuf => ToJson(bytes.WrittenMemory),
            MediaTypes.Yaml or MediaTypes.ApplyPatch when IsFlowYaml(bytes.WrittenSpan) =>
                ((byte[])[.. "--- "u8, .. bytes.WrittenSpan], null),
            _ => (bytes.WrittenMemory, null),
        };
    }

    /// <summary>Such as <c>{kind: Pod}</c>, which the reader takes for JSON unless it has a document marker.</summary>
    static bool IsFlowYaml(ReadOnlySpan<byte> text) =>
        text is [(byte)'{', .. var rest] && rest.TrimStart(" \t\r\n"u8) is not [(byte)'"', ..];

    /// <summary>Everything behind this reads text.</summary>
    static (ReadOnlyMemory<byte> Bytes, ApiAnswer? Refused) ToJson(ReadOnlyMemory<byte> protobuf)
    {
        try
        {
            return (JsonBytes.Plain(KubernetesProtobuf.Read(protobuf)), null);
        }
        catch (BadProtobuf bad)
        {
            return (default, Statuses.BadRequest(bad.Message));
        }
    }

    /// <summary>
    /// Of the types that <see cref="RequestGuard"/> lets through, and of a request without a body, those that the method takes.
    /// </summary>
    static ApiAnswer? RefuseType(string type, bool isPatch) => MediaTypes.Of(type) switch
    {
        "" when type.Length == 0 && !isPatch => null,
        MediaTypes.Json or MediaTypes.Yaml or MediaTypes.Protobuf when !isPatch => null,
        MediaTypes.JsonPatch or MediaTypes.MergePatch or MediaTypes.StrategicMergePatch or MediaTypes.ApplyPatch when isPatch => null,
        var other => MediaTypes.Refuse(other.Length > 0 ? other : "unknown", isPatch),
    };

    static ApiAnswer TooLarge() => Statuses.TooLarge($"the body is larger than {Max} bytes: make the object smaller, or split it");
}
