namespace Gossip.Formats;

/// <summary>The names on an Ingress that converters write and the built-in controller reads.</summary>
static class SiteAnnotations
{
    public const string ClassName = "gossip";

    /// <summary><c>true</c>: a node orders the certificates of its <c>spec.tls</c>.</summary>
    public const string Acme = "kubernetes.io/tls-acme";

    /// <summary><c>true</c>: plain HTTP is served for a host that has no certificate, if no node will order one.</summary>
    public const string OptionalTls = "gossip.dev/optional-tls";

    /// <summary><c>true</c>: an <c>ImplementationSpecific</c> path is a prefix of the text, and not of its elements.</summary>
    public const string TextPrefix = "gossip.dev/text-prefix";

    /// <summary>Path prefixes with commas between them. The first that fits is removed before the pod gets the request.</summary>
    public const string StripPrefix = "gossip.dev/strip-prefix";
}
