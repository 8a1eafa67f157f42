using System.Security.Cryptography;
using System.Text;
using Gossip.Core.Primitives;

namespace Gossip.Core.Kinds;

/// <summary>The objects that describe images.</summary>
static class ImageKinds
{
    public const string ApiVersion = "gossip.dev/v1";

    /// <summary>A manifest that was pushed to a repository, with the nodes that hold its blobs.</summary>
    public const string Manifest = "ImageManifest.gossip.dev";

    /// <summary>Of a manifest's fields, followed by a node's name.</summary>
    public const string HolderPrefix = "holders.";

    public const string Tag = "ImageTag.gossip.dev";

    /// <summary>Says that a namespace of this name has had images.</summary>
    public const string Owner = "ImageOwner.gossip.dev";

    /// <summary>The digest that all pods of one template run for one image name.</summary>
    public const string Pin = "ImagePin.gossip.dev";

    /// <summary>Of a manifest's or a tag's fields: its record, as JSON.</summary>
    public const string ContentField = "content";

    /// <summary>A reference may be longer than an object's name.</summary>
    public static ObjectName NameOf(string kind, string reference) =>
        new(kind, "", Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(reference)))[..40]);
}
