using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Protobuf;

/// <summary>
/// Reads bodies in Kubernetes' protobuf, which <c>kubectl create deployment</c> and other typed clients send, into the JSON that the same
/// object has: the magic number, then an envelope that names version and kind around the object's own message.
/// </summary>
static class KubernetesProtobuf
{
    const string Meta = "k8s.io.apimachinery.pkg.apis.meta.v1", Envelope = "k8s.io.apimachinery.pkg.runtime.Unknown";

    static readonly Lazy<Dictionary<string, MessageDescriptor>> Messages = new(() => Descriptors.Load("kubernetes.protoset"));

    static ReadOnlySpan<byte> Magic => "k8s\0"u8;

    /// <summary>The object, with apiVersion and kind.</summary>
    /// <exception cref="BadProtobuf">It is none, of a kind that is not known here, or has a field that is newer than what is.</exception>
    public static JsonObject Read(ReadOnlyMemory<byte> body)
    {
        if (!body.Span.StartsWith(Magic)) throw new BadProtobuf("the body lacks the Kubernetes protobuf prefix");
        try
        {
            var envelope = MessageReader.Read(ByteString.CopyFrom(body.Span[Magic.Length..]), Messages.Value[Envelope]);
            var (version, kind) = (envelope["apiVersion"].AsText(), envelope["kind"].AsText());
            if (envelope["contentEncoding"] is not null) throw new BadProtobuf("contentEncoding is not supported");
            var raw = ByteString.FromBase64(envelope["raw"].AsText());
            if (Find(version, kind) is not { } message)
                throw new BadProtobuf($"{kind} ({version}) is not supported as protobuf: send JSON");
            var root = new JsonObject { ["apiVersion"] = version, ["kind"] = kind };
            foreach (var (name, value) in MessageReader.Read(raw, message)) root[name] = value?.DeepClone();
            return root;
        }
        catch (Exception malformed) when (malformed is InvalidProtocolBufferException or JsonException or ArgumentException)
        {
            throw new BadProtobuf($"the body is not Kubernetes' protobuf: {malformed.Message}");
        }
    }

    /// <summary>Versions of a kind share their messages as far as both have a field, so another will do for one that was removed.</summary>
    public static MessageDescriptor? Find(string apiVersion, string kind)
    {
        var slash = apiVersion.IndexOf('/', StringComparison.Ordinal);
        var group = slash < 0 ? "core" : apiVersion[..slash].Split('.')[0];
        var versions = Messages.Value.Values.Where(message => message.Name == kind && message.File.Package.Split('.')[^2] == group);
        return versions.FirstOrDefault(message => message.File.Package.Split('.')[^1] == apiVersion[(slash + 1)..])
            ?? Messages.Value.GetValueOrDefault($"{Meta}.{kind}")
            ?? versions.LastOrDefault();
    }
}

/// <summary>A body in protobuf that is not taken; the message says why.</summary>
sealed class BadProtobuf(string message) : Exception(message);
