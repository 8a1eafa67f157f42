namespace Gossip.Core.Kinds;

/// <summary>Texts and bytes that pods are configured by.</summary>
sealed class ConfigMapKind : ObjectKind
{
    public const string Kind = "ConfigMap";

    public override KindRole Role => KindRole.Configuration;

    public override bool HasData => true;

    public override bool IsBase64(string path) => path.StartsWith("binaryData.", StringComparison.Ordinal);
}
