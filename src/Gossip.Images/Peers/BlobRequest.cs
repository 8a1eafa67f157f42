using Gossip.Images.Formats;

namespace Gossip.Images.Peers;

/// <summary>A blob as part of an image from one registry.</summary>
/// <param name="Registry">
/// A blob is shared only among the images of one registry. Otherwise anybody could read a private layer, by naming its digest in a
/// manifest on a registry of their own.
/// </param>
/// <param name="MaxSize">Its size, where that is known.</param>
readonly record struct BlobRequest(string Registry, Digest Digest, long MaxSize)
{
    public string Key => $"{Registry}@{Digest}";

    public PeerMessage ToMessage(PeerVerb verb) => new(verb) { Registry = Registry, Digest = Digest.ToString() };

    /// <exception cref="InvalidDataException">The message names no blob.</exception>
    public static BlobRequest Of(PeerMessage message) => new(message.Registry ?? "", Digest.Parse(message.Digest), long.MaxValue);
}
