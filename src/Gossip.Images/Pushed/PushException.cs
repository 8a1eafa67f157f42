namespace Gossip.Images.Pushed;

enum PushError
{
    /// <summary>The manifest names a blob or a manifest that the repository does not have.</summary>
    BlobUnknown,
    ManifestUnknown,
    ManifestInvalid,

    /// <summary>The nodes that are needed cannot be reached, or have no room. It may work later.</summary>
    Unavailable,
    TooMany,
}

sealed class PushException(PushError error, string message) : Exception(message)
{
    public PushError Error => error;
}
