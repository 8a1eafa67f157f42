using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Tables;
using Gossip.Core.Wire;
using Gossip.Kubernetes.Kinds;

namespace Gossip.Kubernetes.Manifests.Rules;

/// <summary>The object fits into the tables: its bytes, and its first-level fields.</summary>
sealed class ObjectSizeRule : ManifestRule
{
    public override void Check(Manifest manifest, ServedKind kind, Findings findings)
    {
        var fields = manifest.Fields;
        if (PackedData.WhyTooLarge(Core.Kinds.ObjectKinds.Of(kind.Name("", "")), fields) is { } why)
            findings.Fault("", manifest.Root, FaultReason.TooLarge, $"{why}: make it smaller, or split it");
        else if (kind is SecretKind or ConfigMapKind && DataBytes(manifest.Root, kind) is > Limits.ObjectBytes and var data)
            findings.Fault("data", manifest.Root, FaultReason.TooLarge, string.Create(CultureInfo.InvariantCulture,
                $"has {data} bytes, more than {Limits.ObjectBytes}: make it smaller, or split it"));
        if (fields.Length > Limits.Cells)
            findings.Fault("", manifest.Root, FaultReason.TooLarge, string.Create(CultureInfo.InvariantCulture,
                $"has {fields.Length} first-level fields, more than {Limits.Cells}: split it into several objects"));
    }

    /// <summary>Kubernetes counts the values, before base64.</summary>
    static long DataBytes(JsonObject root, ServedKind kind)
    {
        var stored = kind.Normalize(root);
        long BytesOf(string part, bool isBase64) => (stored[part] as JsonObject ?? []).Select(pair => pair.Value.AsText())
            .Sum(text => isBase64 ? Base64.TryRead(text)?.Length ?? 0L : Encoding.UTF8.GetByteCount(text));
        return BytesOf("data", isBase64: kind is SecretKind) + BytesOf("binaryData", isBase64: true);
    }
}
